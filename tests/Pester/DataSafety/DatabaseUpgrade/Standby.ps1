# A primary and its standby, on hosts without a daemon or a key.

BeforeAll {
    $machine = New-VmTestbed "standby-$PID" -Nodes 2 -Systemd -Temporary
    $null = $machine | Connect-VmNode
    $primary, $standby = $machine
    $null = $machine | ForEach-Object { Invoke-HostScript $_ "$steps/stock-host.sh" @{ NEWER = $newer } }
    $null = Invoke-Host $machine "cd /etc/postgresql/15/main; echo `"listen_addresses = '*'`" >>conf.d/site.conf
        echo 'host replication copier $($primary.Address)/24 scram-sha-256' >>pg_hba.conf; systemctl restart postgresql@15-main"
    Invoke-Sql (Get-Client $primary) "CREATE ROLE copier LOGIN REPLICATION PASSWORD 'secret'"
    $null = Invoke-Host $standby "systemctl stop postgresql@15-main; rm -r /var/lib/postgresql/15/main
        runuser -u postgres -- pg_basebackup -d 'host=$($primary.Address) user=copier password=secret' -RC -S standby -c fast \
            -D /var/lib/postgresql/15/main; systemctl start postgresql@15-main"

    function Assert-Replicating([int] $Major) {
        Invoke-Sql (Get-Client $primary) "INSERT INTO written VALUES ('on $Major')"
        Wait-Until { Invoke-Sql (Get-Client $standby) "SELECT 1 FROM written WHERE name = 'on $Major'" } -Because 'it replicates'
        Invoke-Host $machine "systemctl is-active postgresql@$Major-main" | Should -Be active, active
        $machine | ForEach-Object { Get-HostFact $_ } | Select-String 'vmproxy|:7077' | Should -BeNullOrEmpty
    }
}

AfterAll { Remove-VmTestbed "standby-$PID" }

It 'refuses the host <Index> alone' -ForEach @(
    @{ Index = 0; Reason = '*cluster of 2*' }, @{ Index = 1; Reason = '*is a replica*' }
) {
    "$((Invoke-Upgrade 18 @{ Node = $machine[$Index].Name }).Errors)" | Should -BeLike $Reason
}

It 'moves both to <_>, with every write' -ForEach 18, 15 {
    $major = $_

    $run = Invoke-UnderClients { Invoke-Upgrade $major }

    $run.Errors | Should -BeNullOrEmpty
    $run.Output.To.Major | Should -Be $major, $major
    Assert-Replicating $major
}
