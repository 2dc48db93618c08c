# Debian's PostgreSQL on three hosts is imported, upgraded, rolled back, failed over and exported.

Describe 'A primary with a synchronous standby that has no slot, and an asynchronous one' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'PostgresqlCluster.ps1')
        $demo = New-ClusterDemo standbys -Nodes 3 -Programs ('1.0', '2.0' | ForEach-Object { Get-ProgramFolder postgresql $_ })
        Start-CutoverFleet -Demo $demo -With @{ Systemd = $true }
        $unit = Start-HostService -Demo $demo -Megabytes 1
        $hosts, $nodes = $demo.Hosts, $demo.VmNodes
        $on = @{ Application = 'postgresql'; Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
        $import = @{ Version = '1.0'; Recipe = 'postgresql'; Port = 5432; Path = "$($demo.Folder)/1.0" } + $on
        $import.SigningKey = $demo.SigningKey

        function Get-Standby {
            Invoke-Sql (Get-Client) ('SELECT application_name, sync_state FROM pg_stat_replication ' +
                "WHERE state = 'streaming' AND application_name ~ '^n' ORDER BY 1")
        }

        function Assert-Replicating([version] $Version, [string] $Standbys = 'n2|sync n3|async') {
            Wait-Condition -Demo $demo -What "the standbys are $Standbys" -Condition { "$(Get-Standby)" -eq $Standbys }
            Invoke-Sql (Get-Client) "INSERT INTO lists (key, value) VALUES ('step', 1)"
            Assert-PostgresqlStandbysHost -Demo $demo -Version $Version
        }

        # A standby without a slot may otherwise fall behind permanently on a busy machine.
        $null = Invoke-Host $hosts 'echo wal_keep_size = 128MB | tee -a /etc/postgresql/*/main/postgresql.conf'
        Invoke-Sql (Get-Client $hosts[1]) 'ALTER SYSTEM RESET primary_slot_name'
        $null = $hosts | ForEach-Object { Invoke-Sql (Get-Client $_) 'SELECT pg_reload_conf()' }
        Wait-Condition -Demo $demo -What 'the slot is dropped' -Condition {
            Invoke-Sql (Get-Client) "SELECT 1, pg_drop_replication_slot('n2') FROM pg_replication_slots
                WHERE slot_name = 'n2' AND NOT active"
        }
        # The driver lists only standbys with a slot.
        $demo.Driver.Replication = 'n3 streaming async'
        # With so many databases, an upgrade needs higher limits, which the standbys must get first.
        Invoke-Sql (Get-Client) 'CREATE DATABASE db1', 'CREATE DATABASE db2'
        Assert-Replicating 1.0
    }

    AfterAll { Close-ClusterDemo }

    It 'is refused without its primary, and without a standby that higher limits would stop' {
        { $nodes[1, 2] | Import-AppVersion @import } | Should -Throw '*it is a standby. Import it with its primary*'
        { $nodes[0, 1] | Import-AppVersion @import } | Should -Throw '*does not import (1)*max_worker_processes = 40*'
        $import.Path | Should -Not -Exist
    }

    It 'keeps replicating when the import fails at the primary' {
        # The primary's preparation cannot create this folder.
        $null = Invoke-Host $hosts[0] 'touch /var/lib/postgresql-postgresql.sockets'

        Invoke-UnderClients 'failed import' {
            { $nodes | Import-AppVersion @import } | Should -Throw '*the import of postgresql 1.0 failed*'
        }

        (Get-AppVersion postgresql -Node $nodes | Where-Object State -EQ Running).Node | Sort-Object |
            Should -Be $nodes[1, 2].Name
        Assert-Replicating 1.0
        { $nodes[0] | Import-AppVersion @import } | Should -Throw '*release of a cluster*'
    }

    It 'becomes one cluster, in place, when the command is repeated' {
        $null = Invoke-Host $hosts[0] 'rm -f /var/lib/postgresql-postgresql.sockets'
        $inodes = Get-PostgresqlInode $demo

        Invoke-UnderClients import { ($nodes | Import-AppVersion @import).Node | Should -Be $nodes[0].Name }

        Assert-Replicating 1.0
        Get-PostgresqlInode $demo | Should -Be $inodes
        $settings = 'SHOW cluster_name', 'SHOW wal_level', 'SHOW max_worker_processes'
        $hosts | ForEach-Object { Invoke-Sql (Get-Client $_) $settings } |
            Should -Be n1, logical, 40, n2, logical, 40, n3, logical, 40
        Wait-Condition -Demo $demo -What 'each node knows all members' -Condition {
            "$(Get-AppTraffic postgresql -Node $nodes | ForEach-Object { $_.Members.Count })" -eq '3 3 3'
        }
        Get-ChildItem $import.Path -File | Select-String replicator-password | Should -BeNullOrEmpty
        { $nodes | Import-AppVersion @import } | Should -Throw "*runs 'postgresql' already*"
    }

    It 'is restarted' {
        $null = $nodes | Restart-AppVersion @on -ObserveSec 0 6>$null
        Assert-Replicating 1.0
    }

    It 'does not export a standby whose host has lower limits than the primary' {
        { $nodes[2] | Export-AppVersion @on 6>$null } | Should -Throw '*Export the primary first*'
        Assert-Replicating 1.0
    }

    It 'is upgraded under clients, with both standbys streaming at once and no slot left for n2' {
        Invoke-Sql (Get-Client) 'DROP DATABASE db1', 'DROP DATABASE db2'
        Publish-StandbyRelease -Demo $demo -Release (New-ReleaseAfterImport -Demo $demo)
        Start-PostgresqlStandbysLoad -Demo $demo -Option '--rate=5'

        Invoke-UnderClients forward {
            $nodes | Switch-AppVersion @on -Version 2.0 -MaxPause 0:03:00
            Get-Standby | Should -Be 'n2|sync', 'n3|async'
            Invoke-Sql (Get-Client) "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'physical'
                AND restart_lsn IS NOT NULL" | Should -Be n3
        }

        Assert-Replicating 2.0
        Wait-Switch 2.0
    }

    It 'is rolled back under clients, with each transaction of pgbench' {
        Wait-RollbackReady

        Invoke-UnderClients back {
            $nodes | Undo-AppUpgrade @on -Version 2.0 -MaxPause 0:03:00
            Get-Standby | Should -Be 'n2|sync', 'n3|async'
        }

        Complete-PostgresqlStandbysLoad -Demo $demo
        Assert-Replicating 1.0
        Wait-Switch 1.0
    }

    It 'has every acknowledged write on the standby that is promoted after a power cut' {
        Invoke-PostgresqlStandbysFailover -Demo $demo

        Assert-Replicating 1.0 'n3|sync'
        Invoke-UnderClients failover
        $report = Complete-Workload -Demo $demo
        Assert-History -Report $report
        ($report.Stages | Where-Object Stage -EQ 'after failover').Servers | Should -BeLike '*(n2)'
    }

    It 'returns to its units, the primary first, once the lost member is excluded' {
        { $nodes[2, 1] | Export-AppVersion @on 6>$null } | Should -Throw '*would lose its quorum*'
        $null = $nodes[1, 2] | Switch-AppVersion @on -Version 1.0 -Exclude $hosts[0].Address 6>$null

        ($nodes[2, 1] | Export-AppVersion @on 6>$null).Node | Should -Be $nodes[1, 2].Name

        Assert-Replicating 1.0 'n3|sync'
        Invoke-Host $hosts[1, 2] "systemctl is-active $unit" | Should -Be active, active
        $hosts[1, 2] | ForEach-Object { Invoke-Sql (Get-Client $_) 'SHOW max_worker_processes' } | Should -Be 8, 8
    }
}
