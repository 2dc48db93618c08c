# The mysql recipe with a primary and two replicas, beyond the demo's path. The tests continue each other.

BeforeDiscovery { $noMysql = -not (Get-Command micromamba -ErrorAction Ignore) }

Describe 'The mysql recipe with replicas' -Tag Recipes -Skip:$noMysql {
    BeforeAll {
        $root = Convert-Path (Join-Path $PSScriptRoot '../../..')
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        Import-Module (Join-Path $root 'scripts/cutover/VersionManager.Cutover.psm1')
        . (Join-Path $PSScriptRoot 'Rehearsals.ps1')
        $demo = New-Demo -Application mysql -Isolation namespace -TimeoutSeconds 180 -Artifacts "$root/out" -Testbed "mysql-$PID"
        $demo.Nodes, $demo.Driver.Topology, $demo.Driver.Imports = 3, 'replicas', $true
        Start-CutoverFleet -Demo $demo -With @{ Systemd = $true }
        $unit = Start-HostService -Demo $demo -Megabytes 1
        $on = @{ Application = 'mysql'; Node = $demo.VmNodes; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
        $import = @{ Recipe = 'mysql'; Version = '1.0'; Path = "$($demo.Folder)/1.0"; SigningKey = $demo.SigningKey }
        $import.Force = $true
        $n1, $n2, $n3 = $demo.Hosts
        # Shadows have a low CPU weight, so on a busy machine they would never catch up with the default load.
        $PSDefaultParameterValues = @{ 'Start-Workload:IntervalMilliseconds' = 500 }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'imports the replicas only with the options of their primary' {
        Invoke-VmTestbedCommand $n3 'echo "wait-timeout = 5" >>/etc/mysql-demo.cnf'
        { Import-AppVersion @on @import -Unit $unit } | Should -Throw '*differs from its primary in: wait_timeout*'
        Invoke-VmTestbedCommand $n3 'sed -i /wait-timeout/d /etc/mysql-demo.cnf'
        Invoke-MysqlQuery -Demo $demo -Query "SET SESSION sql_mode = '', time_zone = '+01:00', autocommit = 0"
        $null = Import-AppVersion @on @import -Port 3306 6>$null
        $persisted = Invoke-MysqlQuery -Demo $demo -Query 'SELECT variable_name FROM performance_schema.persisted_variables'
        $persisted -notlike 'rpl_*' | Should -Be max_connections
        Assert-MysqlReplicasHost -Demo $demo -Version 1.0
    }

    It 'rehearses on a cluster of its own while clients write' {
        $script:release = New-ReleaseAfterImport -Demo $demo
        $null = Assert-Rehearsal $demo $release {
            $client = 'env', "MYSQL_PWD=$($demo.Driver.Password)", $demo.Driver.Client, '-h127.0.0.1', '-uroot', '-Ne'
            Invoke-VmGuest mysql 2.0 -Node $n1.Name -Command ($client + 'CREATE SCHEMA shadow')
            $null = Wait-Until { Invoke-VmGuest mysql 2.0 -Node $n3.Name -Command ($client + "SHOW SCHEMAS LIKE 'shadow'") } `
                -Because 'the shadows replicate'
        }
        Invoke-MysqlQuery -Demo $demo -Node $demo.Hosts -Query "SHOW SCHEMAS LIKE 'shadow'" | Should -BeNullOrEmpty
    }

    It 'aborts after a switchover during the copy, and then switches with the new roles' {
        Publish-StandbyRelease -Demo $demo -Release $release
        $null = Switch-AppVersion @on -Version 2.0 -CopyOnly
        Invoke-MysqlQuery -Demo $demo -Query 'SET PERSIST rpl_semi_sync_source_enabled = OFF'
        Invoke-MysqlQuery -Demo $demo -Node $n2 -Query 'STOP REPLICA; RESET REPLICA ALL;
            SET PERSIST super_read_only = 0, read_only = 0'
        Connect-MysqlReplica -Demo $demo -Node $n1, $n3 -Primary $n2
        $demo.Driver.Primary = $n2
        Set-MysqlData -Demo $demo -Megabytes 2
        $n1, $n3 | ForEach-Object { Wait-MysqlReplica -Demo $demo -Node $_ -Primary $n2 }
        $readers = "SELECT 1 FROM information_schema.processlist WHERE user = 'replicator'"
        Wait-Until { -not (Invoke-MysqlQuery -Demo $demo -Node $n1 -Query $readers) } -Because 'n1 has no replicas' `
            -TimeoutSeconds 90

        { Switch-AppVersion @on -Version 2.0 } | Should -Throw '*role has changed*'

        $null = Switch-AppVersion @on -Version 2.0
        Assert-MysqlReplicasHost -Demo $demo -Version 2.0
    }

    It 'goes back with a full copy under load' {
        $null = Set-AppSetting @on -Name MYSQL_FULL_COPY -Value yes
        Invoke-UnderLoad $demo -Switches 1 { $null = Switch-AppVersion @on -Version 1.0 }
        Assert-MysqlReplicasHost -Demo $demo -Version 1.0
        Invoke-VmTestbedCommand $demo.Hosts 'ls /var/lib/mysql/.vmproxy/replaced/mysql.ibd' | Should -HaveCount 3
    }

    It 'gives the data back to the imported units' {
        $null = Export-AppVersion @on -Force
        Invoke-VmTestbedCommand $demo.Hosts "systemctl is-active $unit" | Should -Be active, active, active
        Set-MysqlData -Demo $demo -Megabytes 3
        Assert-MysqlReplicasHost -Demo $demo -Version 1.0
        Invoke-MysqlQuery -Demo $demo -Node $demo.Hosts -Query 'SELECT user FROM mysql.user' | Should -Not -Contain vmproxy
    }
}
