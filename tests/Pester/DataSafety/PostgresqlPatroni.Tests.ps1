# A Patroni cluster behind HAProxy is imported, restarted, upgraded, rolled back and exported.

Describe 'A leader and a synchronous standby that Patroni manages' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'PostgresqlCluster.ps1')
        $programs = '1.0', '2.0' | ForEach-Object { Get-ProgramFolder postgresql $_ -Topology patroni }
        $demo = New-ClusterDemo patroni -Nodes 2 -Programs $programs
        $demo.Driver.Replication = 'n2 streaming sync'
        # On a busy machine, a handover may outlast the default.
        $demo.Driver.LeaderTtl = 120
        Start-CutoverFleet -Demo $demo -With @{ Systemd = $true }
        $null = Start-HostService -Demo $demo -Megabytes 1
        $hosts, $nodes = $demo.Hosts, $demo.VmNodes
        $on = @{ Application = 'postgresql'; Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
        $import = @{ Version = '1.0'; Recipe = 'postgresql'; Path = "$($demo.Folder)/1.0"; SigningKey = $demo.SigningKey } + $on
        $import.Accept = 'PatroniRulesIgnored'
        $written = @{ Steps = 0 }

        # The write does not wait: success means that the leader is the same.
        function Assert-Serving([version] $Version) {
            Invoke-Sql (Get-Client) "INSERT INTO lists (key, value) VALUES ('step', 1)"
            $written.Steps++
            Assert-PostgresqlStandbysHost -Demo $demo -Version $Version
            Invoke-Sql (Get-Client) 'SHOW max_connections', 'SHOW wal_level', "SELECT count(*) FROM lists WHERE key = 'step'" |
                Should -Be 120, logical, $written.Steps
        }

        function Invoke-Http([int] $Port, [string] $Path, [string[]] $Option = @()) {
            & curl --silent --noproxy '*' --max-time 120 @Option "http://$($hosts[1].Address):$Port/$Path"
        }

        function Wait-Haproxy([string] $Leader) {
            Wait-Condition -Demo $demo -What "HAProxy sends clients only to $Leader" -Condition {
                "$(@(Invoke-Http 7000 ';csv') -match '^primary,n\d,.*,UP' -replace '^primary,|,.*')" -eq $Leader
            }
        }

        function Switch-Cluster([string] $Stage, [version] $Version) {
            Invoke-UnderClients $Stage {
                $nodes | Switch-AppVersion @on -Version $Version -MaxPause 0:03:00
                Assert-PostgresqlStandbysSwitch -Demo $demo
            }
            Assert-Serving $Version
            Wait-Switch $Version
        }
    }

    AfterAll { Close-ClusterDemo }

    It 'keeps its leader on the host if the guest does not start' {
        $null = Set-AppSetting postgresql POSTGRES_BIN /nonexistent -Node $nodes[0]
        { $nodes | Import-AppVersion @import -Port 5432 6>$null } | Should -Throw '*n1: the import*failed*'
        Remove-AppSetting postgresql POSTGRES_BIN -Node $nodes[0] -Confirm:$false
        Assert-Serving 1.0
    }

    It 'is imported' {
        $null = $nodes | Import-AppVersion @import -Port 5432 6>$null
        Assert-Serving 1.0
        Invoke-Host $hosts 'grep -c -m 1 "has taken over" /var/lib/postgresql/shop/postgresql.conf' | Should -Be 1, 1
        Get-ChildItem $import.Path -File | Select-String replicator-password | Should -BeNullOrEmpty
    }

    It 'refuses a restart that would empty an unlogged table' {
        Invoke-Sql (Get-Client) 'CREATE UNLOGGED TABLE visits AS SELECT 1 AS id'
        { $nodes[0] | Restart-AppVersion @on 6>$null } | Should -Throw '*-Accept RestartEmptiesUnlogged*'
        { $nodes[0] | Remove-VmGuest @on -Version 1.0 } | Should -Throw '*-Accept RestartEmptiesUnlogged*'
        Invoke-Sql (Get-Client) 'TABLE visits' | Should -Be 1
        Invoke-Sql (Get-Client) 'ALTER TABLE visits SET LOGGED'
    }

    It 'restarts its leader without a failover' {
        $null = $nodes[0] | Restart-AppVersion @on -ObserveSec 0 6>$null
        Assert-Serving 1.0
        Invoke-Sql (Get-Client) 'TABLE visits' | Should -Be 1
        Invoke-Sql (Get-Client) 'DROP TABLE visits'
    }

    It 'returns to its units' {
        $null = $nodes | Export-AppVersion @on 6>$null
        Assert-Serving 1.0
        Invoke-Host $hosts 'systemctl show -P KillSignal patroni' | Should -Be 15, 15
    }

    It 'is imported again, in place and under clients' {
        Remove-Item $import.Path -Recurse -Force
        $inodes = Get-PostgresqlInode $demo
        Wait-Haproxy n1

        Invoke-UnderClients import { $nodes | Import-AppVersion @import -Unit patroni }

        Assert-Serving 1.0
        Get-PostgresqlInode $demo | Should -Be $inodes
    }

    It 'is upgraded under clients, with its dynamic configuration' {
        Publish-StandbyRelease -Demo $demo -Release (New-ReleaseAfterImport -Demo $demo)
        $edit = 'patronictl -c /etc/patroni/config.yml edit-config --force -q -p temp_buffers=11MB'
        $null = Invoke-Host $hosts[0] $edit
        Start-PostgresqlStandbysLoad -Demo $demo -Option '--rate=5'
        Wait-Condition -Demo $demo -What 'the edit applies' -Condition {
            (Invoke-Sql (Get-Client) 'SHOW temp_buffers') -eq '11MB'
        }

        Switch-Cluster forward 2.0

        Invoke-Sql (Get-Client) 'SHOW temp_buffers' | Should -Be '11MB'
    }

    It 'is rolled back under clients, with each transaction of pgbench' {
        Wait-RollbackReady
        Switch-Cluster back 1.0
        Complete-PostgresqlStandbysLoad -Demo $demo
    }

    It 'is upgraded again' {
        Invoke-Sql (Get-Client) 'DROP TABLE pgbench_accounts'
        Switch-Cluster 'forward again' 2.0
        Wait-RollbackReady
    }

    It 'lets Patroni promote the standby of the new version' {
        $answer = Invoke-Http 8008 switchover '--data', '{"leader":"n1","candidate":"n2"}'

        $demo.Hosts, $demo.Driver.Primary, $demo.Driver.Replication = $hosts[1, 0], $hosts[1], 'n1 streaming sync'
        Wait-Condition -Demo $demo -What "n2 leads ($answer)" -Condition {
            (Invoke-Sql (Get-Client) 'SELECT pg_is_in_recovery()') -eq 'f'
        }
        Assert-Serving 2.0
    }

    It 'hands the new version to new units' {
        $null = $nodes | Export-AppVersion @on 6>$null

        Assert-Serving 2.0
        Invoke-Host $hosts "systemctl is-enabled patroni-$(Get-DebianPostgresqlVersion)-postgresql" |
            Should -Be enabled, enabled
    }

    It 'has kept every acknowledged write' {
        Wait-Haproxy n2
        Invoke-UnderClients export

        $report = Complete-Workload -Demo $demo

        Assert-History -Report $report
        ($report.Stages | Where-Object Stage -EQ 'after export').Servers | Should -Match '\(shop-2\.0-\w+\)$'
    }
}
