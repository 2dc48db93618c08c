# Two equal hosts are upgraded, one by pg_upgradecluster, and compared after a reboot.

BeforeAll {
    $both = New-VmTestbed "beside-$PID" -Nodes 2 -Systemd -Temporary
    $null = $both | ForEach-Object { Invoke-HostScript $_ "$steps/stock-host.sh" @{ NEWER = $newer } }
    $machine, $peer = $both
    $null = $machine | Connect-VmNode
}

AfterAll { Remove-VmTestbed "beside-$PID" }

It 'leaves the host as pg_upgradecluster does, except for what that tool changes' {
    # Debian 12's tool does not know that 18 lacks these settings.
    $null = Invoke-Host $both "sed -i '/vacuum_defer\|force_parallel/d' /etc/postgresql/15/main/conf.d/site.conf
        systemctl reload postgresql@15-main"
    # pg_dump 18.6 takes this internal option of later 15 servers for the user's.
    Invoke-Sql (Get-Client $peer) "UPDATE pg_attribute SET attoptions = NULL WHERE attoptions::text ~ 'pg_attver'"
    $null = Invoke-Host $peer 'pg_upgradecluster -v 18 15 main 2>&1'
    $before = (Get-HostFact $machine) -replace '/15/', '/18/'
    $null = Assert-Upgrade 18
    'n1', 'n2' | ForEach-Object { Restart-TestbedNode -Testbed "beside-$PID" -Node $_ }
    Invoke-Host $both 'systemctl is-system-running --wait >/dev/null || :'

    $ours, $theirs = $both | ForEach-Object { , ((Get-HostFact $_) -replace "$($_.Address)\b", 'ADDRESS') }

    # Debian's tool drops conf.d and the group's access to the data, and turns archive_mode on. Ours keeps what the host had.
    $differences = Compare-HostFact $theirs $ours
    $differences -notmatch 'site\.conf|work_mem|archive_|data_directory_mode|/main(/postgresql\.auto\.conf)? postgres' |
        Should -BeNullOrEmpty
    $differences -like '=> *' -replace '^=> ' | Should -BeIn $before
    $differences -like '<= *' -replace '^<= ' | Should -Not -BeIn $before
}
