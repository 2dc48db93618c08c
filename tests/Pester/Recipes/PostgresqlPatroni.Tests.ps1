# A Patroni cluster is imported, restarted, upgraded and exported, and keeps its leader. The tests build on each other.

Describe 'A cluster that Patroni manages' -Tag Recipes {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'postgresql/Helpers.ps1')
        $demo = New-Demo -Application postgresql -Nodes 3 -TimeoutSeconds 240 -Artifacts "$root/out" -Testbed "patroni-$PID"
        $demo.Driver.Topology, $demo.Driver.Imports = 'patroni', $true
        Start-CutoverFleet -Demo $demo -With @{ Systemd = $true }
        $null = Start-HostService -Demo $demo -Megabytes 1
        $on = @{ Application = 'postgresql'; Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
        $import = @{ Version = '1.0'; Recipe = 'postgresql'; Port = 5432; Path = "$($demo.Folder)/1.0" } + $on
        $import.SigningKey = $demo.SigningKey

        # The write does not wait: success means that n1 leads.
        function Assert-Serving([version] $Version) {
            Invoke-Sql "INSERT INTO lists (key, value) VALUES ('step', 1)"
            Assert-PostgresqlStandbysHost -Demo $demo -Version $Version
            Invoke-Sql 'SHOW max_connections', 'SHOW wal_level' | Should -Be 120, logical
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'keeps its leader on the host if the guest does not start' {
        $null = Set-AppSetting postgresql POSTGRES_BIN /nonexistent -Node $demo.VmNodes[0]
        { $demo.VmNodes | Import-AppVersion @import 6>$null } | Should -Throw '*n1: the import*failed*'
        Remove-AppSetting postgresql POSTGRES_BIN -Node $demo.VmNodes[0] -Confirm:$false
        Assert-Serving 1.0
    }

    It 'is imported' {
        $null = $demo.VmNodes | Import-AppVersion @import 6>$null
        Assert-Serving 1.0
        Invoke-VmTestbedCommand $demo.Hosts 'grep -c -m 1 "has taken over" /var/lib/postgresql/shop/postgresql.conf' |
            Should -Be 1, 1, 1
        Get-ChildItem $import.Path -File | Select-String replicator-password | Should -BeNullOrEmpty
    }

    It 'restarts its leader without a failover' {
        $null = $demo.VmNodes[0] | Restart-AppVersion @on -ObserveSec 0 6>$null
        Assert-Serving 1.0
    }

    It 'returns to its units, and is imported again' {
        $null = $demo.VmNodes | Export-AppVersion @on 6>$null
        Assert-Serving 1.0
        Invoke-VmTestbedCommand $demo.Hosts 'systemctl show -P KillSignal patroni' | Should -Be 15, 15, 15
        Remove-Item $import.Path -Recurse -Force
        $null = $demo.VmNodes | Import-AppVersion @import 6>$null
        Assert-Serving 1.0
    }

    It 'takes its dynamic configuration to the new version' {
        Publish-StandbyRelease -Demo $demo -Release (New-ReleaseAfterImport -Demo $demo)
        $edit = 'patronictl -c /etc/patroni/config.yml edit-config --force -q -p temp_buffers=11MB'
        $null = Invoke-VmTestbedCommand $demo.Hosts[0] $edit
        Wait-Condition -Demo $demo -What 'the edit applies' -Condition { (Invoke-Sql 'SHOW temp_buffers') -eq '11MB' }

        $null = $demo.VmNodes | Switch-AppVersion @on -Version 2.0 6>$null

        Assert-Serving 2.0
        Invoke-Sql 'SHOW temp_buffers' | Should -Be '11MB'
    }

    It 'hands the new version to new units' {
        Wait-Condition -Demo $demo -What 'the switch is cleaned up' -Condition {
            @(Get-AppTraffic postgresql -Node $demo.VmNodes | Where-Object RollbackReady).Count -eq 3
        }
        $null = $demo.VmNodes | Export-AppVersion @on 6>$null

        Assert-Serving 2.0
        Invoke-Sql 'SELECT count(*) FROM lists' | Should -Be 7
        Invoke-VmTestbedCommand $demo.Hosts "systemctl is-enabled patroni-$(Get-DebianPostgresqlVersion)-postgresql" |
            Should -Be enabled, enabled, enabled
    }
}
