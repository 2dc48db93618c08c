# Units with an address filter and a time zone. A client is blocked, and rows get the unit's time, at every stage.

BeforeAll {
    # A host of an earlier part may have had the same address, which Install-VmNode refuses.
    Get-VmNode 3>$null -ErrorAction Ignore | Disconnect-VmNode
    $machine = New-StockHost restricted
    $null = $machine | Connect-VmNode
    $null = Invoke-Host $machine @"
cd /etc/systemd/system; mkdir postgresql@15-main.service.d mariadb.service.d
printf '%s\n' '[Service]' IPAddressDeny=any 'IPAddressAllow=localhost $($machine.Address)' >postgresql@15-main.service.d/site.conf
printf '%s\n' "listen_addresses = '*'" >>/etc/postgresql/15/main/conf.d/site.conf
echo 'host all all all scram-sha-256' >>/etc/postgresql/15/main/pg_hba.conf
printf '%s\n' '[Service]' IPAddressDeny=any IPAddressAllow=$($machine.Address) Environment=TZ=Asia/Tokyo \
    InaccessiblePaths=/var/lib/closed >mariadb.service.d/site.conf
sed -i 's/^bind-address.*/bind-address = 0.0.0.0/' /etc/mysql/mariadb.conf.d/50-server.cnf
mkdir /var/lib/closed /var/lib/disk; echo open | tee /var/lib/closed/file >/var/lib/disk/file
systemctl daemon-reload; systemctl restart postgresql@15-main; systemctl start mariadb
mariadb -e "CREATE USER shop IDENTIFIED BY 'secret'"
"@

    # The sources from which the port accepts a connection.
    function Get-Admitted([int] $Port) {
        $connect = 'timeout 2 bash -c ": </dev/tcp/{0}/{1}" 2>/dev/null && echo {2} || :'
        Invoke-Host $machine ($connect -f $machine.Address, $Port, 'host')
        Invoke-Host $machine ($connect -f '127.0.0.1', $Port, 'loopback')
        bash -c ($connect -f $machine.Address, $Port, 'network')
    }

    function Assert-Mariadb {
        Get-Admitted 3306 | Should -Be host
        Invoke-Host $machine "mariadb -h $($machine.Address) -ushop -psecret -Ne 'SELECT TIMEDIFF(NOW(), UTC_TIMESTAMP())'" |
            Should -Be 09:00:00
        Invoke-Host $machine "mariadb -Nre 'SELECT LOAD_FILE(`"/var/lib/closed/file`") IS NULL,
            LOAD_FILE(`"/var/lib/disk/file`") IS NULL'" | Should -Be "1`t0"
    }
}

AfterAll { Remove-VmTestbed "restricted-$PID" }

It 'refuses a restriction that no guest has, already in the plan' {
    $file = '/etc/systemd/system/postgresql@15-main.service.d/more.conf'
    Invoke-Host $machine "printf '[Service]\nRestrictNetworkInterfaces=lo\n' >$file; systemctl daemon-reload"
    try { $run = Invoke-Upgrade 18 @{ WhatIf = $true; Port = 5432 } }
    finally { Invoke-Host $machine "rm $file; systemctl daemon-reload" }

    "$($run.Errors)" | Should -BeLike '*-Accept UnitRestrictionLost:RestrictNetworkInterfaces*'
}

It "keeps PostgreSQL's filter after the switch, and after a firewall's reload" {
    Get-Admitted 5432 | Should -Be host, loopback

    $null = Assert-Upgrade 18 @{ KeepRollback = $true; Port = 5432 }

    Get-Admitted 5432 | Should -Be host, loopback
    Invoke-Host $machine 'nft flush ruleset'
    Get-Admitted 5432 | Should -Not -Contain network
}

It "gives it to the new major version's unit, and leaves no rule behind" {
    $null = Assert-Upgrade 18 @{ Port = 5432 }

    Get-Admitted 5432 | Should -Be host, loopback
    Invoke-Host $machine 'nft list tables' | Should -BeNullOrEmpty
}

It "keeps MariaDB's filter, time zone and closed folder after an import" {
    Assert-Mariadb
    $null = Install-VmNode -Node $machine.Name -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -ErrorAction Stop 3>$null
    $script:on = @{ Node = $machine.Name; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }

    $null = Import-AppVersion db 1.0 -Recipe mysql -Unit mariadb -Path "$TestDrive/db" @on -Force 6>$null

    Assert-Mariadb
}

It 'keeps them after a switch' {
    $null = Set-AppFolder db Disk /var/lib/disk @on
    Copy-Item "$TestDrive/db" "$TestDrive/db-2" -Recurse
    $null = New-AppRelease "$TestDrive/db-2" db 2.0 -Recipe mysql -MigrationStart Manual -Force |
        Publish-AppVersion @on | Wait-AppUpgrade -TimeoutSeconds 180 -ErrorAction Stop 6>$null

    $null = Switch-AppVersion db 2.0 -MaxPause 0:03:00 @on -Force 6>$null

    Assert-Mariadb
}

It 'keeps them after an export, although the filter denies the loopback address that the recipe uses' {
    Wait-Until { (Get-AppTraffic db @on).Cutover.State -ne 'Running' } -TimeoutSeconds 120 -Because 'the switch is cleaned up'

    $null = Export-AppVersion db @on -Force 6>$null

    Assert-Mariadb
    Wait-Until { -not (Invoke-Host $machine 'nft list tables | grep units || :') } -Because 'the rules are removed'
}
