# A primary and a semi-synchronous replica, from their import to their export, under clients: briefly Debian's MariaDB, and then
# MySQL. The demo's steps check the data, settings and roles of both servers. The logs are where Debian's example has them.

BeforeDiscovery { $noMysql = -not (Get-Command micromamba -ErrorAction Ignore) }

Describe 'The mysql recipe with a replica' -Tag DataSafety {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryScript demo/VersionManager.Demo.psm1)
        Import-Module (Get-RepositoryScript cutover/VersionManager.Cutover.psm1)
        Import-TestedModule
        . "$PSScriptRoot/Rehearsals.ps1"
        $mariadb, $mysql = foreach ($name in 'mariadb', 'mysql') {
            $each = New-Demo -Application $name -Nodes 2 -Isolation namespace -TimeoutSeconds 300 -Testbed "mysql-$PID" `
                -Artifacts (Get-RepositoryFile out)
            $each.Driver = @{ Topology = 'replicas'; Imports = $true }
            $each
        }
        Start-CutoverFleet -Demo $mariadb -With @{ Systemd = $true }
        $n1, $n2 = $mariadb.Hosts
        $limit = @{ MaxPause = '0:01:00' }
        $binaryLog, $relayLog = 'log_bin = /var/log/mysql/mysql-bin.log', 'relay_log = /var/log/mysql/relay-bin'
        $newLogFolder = 'rm -rf /var/log/mysql; install -d -o mysql -g adm -m 2750 /var/log/mysql'

        # The host has the primary's current binary log at the path that the server reports. Returns that path's folder.
        function Assert-BinaryLog {
            $base, $logs = Invoke-MysqlQuery -Demo $demo -Query 'FLUSH LOCAL BINARY LOGS; SELECT @@log_bin_basename;
                SHOW BINARY LOGS'
            $current = Join-Path (Split-Path $base) (-split $logs[-1])[0]
            Invoke-Host $demo.Driver.Primary "find $current -mmin -2 -user mysql" | Should -Be $current
            Split-Path $base
        }

        # The clients take the first server that accepts writes. With n1 first, none waits for n2 while that has no power.
        function Start-Client {
            $endpoint = Get-CutoverEndpoint $demo
            $endpoint.address = "$($n1.Address),$($n2.Address)"
            Start-Workload -Demo $demo -Endpoint $endpoint -IdleMilliseconds 600
            Wait-Workload -Demo $demo -Requests 22
        }

        # Right after the command, the replica must be connected, and must have confirmed every commit.
        function Invoke-Switch([string] $Stage, [version] $Version, [scriptblock] $Command) {
            Set-WorkloadStage -Demo $demo -Name $Stage -Switches 1
            $null = & $Command 6>$null
            $status = Invoke-MysqlQuery -Demo $demo -Query "SHOW GLOBAL STATUS
                WHERE variable_name RLIKE 'semi_sync_(source|master)_(clients|no_tx|status)'"
            $status -replace '.*_(?=clients|no_tx|status)' -replace '\t', ' ' | Should -Be 'clients 1', 'no_tx 0', 'status ON'
            Complete-DemoStage -Demo $demo -Stage $Stage -Version $Version
        }
    }

    AfterAll {
        if ($mysql.Client) { $mysql.Client.Process.Kill() }
        Close-Demo -Demo $mariadb
    }

    Context 'MariaDB, whose replica has no binary log' {
        BeforeAll {
            $demo = $mariadb
            $on = @{ Application = 'mariadb'; Node = $demo.VmNodes; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
            $null = Invoke-Host $demo.Hosts $newLogFolder
            $demo.Driver.HostOptions = $binaryLog, $relayLog
            $unit = Start-HostService -Demo $demo -Megabytes 1
            Start-Client
        }

        AfterAll {
            $null = Uninstall-VmNode -Node $demo.VmNodes -RemoveState -Force -WarningAction Ignore 6>$null
            $null = Invoke-Host $demo.Hosts 'systemctl disable --quiet --now mariadb; rm -rf /var/lib/disk /var/*/mysql.1.0'
        }

        It 'is imported without a copy of its data' {
            (Import-HostService -Demo $demo -Unit $unit).Handover | Should -Be import
        }

        It 'is switched to a release that keeps the folder of the logs' {
            $state = @{ State = '/var/lib/mysql', '/var/log/mysql' }
            Publish-StandbyRelease -Demo $demo -Release (New-ReleaseAfterImport -Demo $demo -With $state)
            Invoke-Switch forward 2.0 { Switch-AppVersion @on @limit -Version 2.0 }

            Assert-BinaryLog | Should -Be /var/log/mysql
        }

        It 'is exported with every acknowledged write' {
            $null = Invoke-DemoHandover -Demo $demo -Stage export -Version 2.0 -Command { Export-AppVersion @on -Force }
            Assert-History -Report (Complete-Workload -Demo $demo)
            Assert-BinaryLog | Should -Be /var/log/mysql
        }
    }

    Context 'MySQL, which starts without GTIDs' -Skip:$noMysql {
        BeforeAll {
            $demo = $mysql
            $demo.Hosts, $demo.VmNodes = $mariadb.Hosts, $mariadb.VmNodes
            $demo.Folder = (New-Item -ItemType Directory "$TestDrive/mysql").FullName
            $demo.SigningKey = "$($demo.Folder)/publisher"
            # These shrink a server's memory, which it clears at each start, and keep an idle one from spinning.
            $demo.Driver.Options = 'innodb-buffer-pool-size = 32M', 'innodb-log-writer-threads = OFF',
                'performance-schema-error-size = 0', 'performance-schema-events-statements-history-long-size = 0',
                $binaryLog, $relayLog
            $null = Invoke-Host $demo.Hosts $newLogFolder
            Install-DemoDaemon -Demo $demo
            Initialize-CutoverFleet -Demo $demo
            $unit = Start-HostService -Demo $demo -Megabytes 1
            $on = @{ Application = 'mysql'; Node = $demo.VmNodes.Name; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
            $import = @{ Recipe = 'mysql'; SigningKey = $demo.SigningKey; Force = $true }
            # Release 2.0 has its logs in the data directory.
            $limit = $limit + @{ Accept = 'LogFolderLost' }

            function Start-Primary([pscustomobject] $Node) {
                $demo.Driver.Primary = $Node
                Invoke-MysqlQuery -Demo $demo -Query 'STOP REPLICA; RESET REPLICA ALL;
                    SET PERSIST rpl_semi_sync_replica_enabled = OFF, super_read_only = OFF, read_only = OFF'
            }

            function Connect-FormerPrimary([pscustomobject] $Node) {
                Invoke-MysqlQuery -Demo $demo -Node $Node -Query 'SET PERSIST rpl_semi_sync_source_enabled = OFF,
                    rpl_semi_sync_replica_enabled = ON'
                Connect-MysqlReplica -Demo $demo -Node $Node -Primary $demo.Driver.Primary
                Invoke-MysqlQuery -Demo $demo -Query 'SET PERSIST rpl_semi_sync_source_enabled = ON'
                Set-MysqlData -Demo $demo -Megabytes 2
                Wait-MysqlReplica -Demo $demo -Node $Node -Primary $demo.Driver.Primary
            }

            function Wait-Server([pscustomobject[]] $Node) {
                Wait-Condition -Demo $demo -What 'MySQL has started' -Condition {
                    try { Invoke-MysqlQuery -Demo $demo -Node $Node -Query 'SELECT 1' } catch { $false }
                }
            }
        }

        It "is not imported while the replica lacks its primary's options" {
            $null = Invoke-Host $n2 'echo "wait-timeout = 5" >>/etc/mysql-demo.cnf'
            try {
                { Import-AppVersion @on @import -Version 1.0 -Path "$($demo.Folder)/1.0" -Unit $unit } |
                    Should -Throw '*differs from its primary in: wait_timeout*'
            }
            finally { $null = Invoke-Host $n2 'sed -i /wait-timeout/d /etc/mysql-demo.cnf' }
        }

        It "is imported without a copy of its data, and without a session's variables" {
            Invoke-MysqlQuery -Demo $demo -Query "SET SESSION sql_mode = '', time_zone = '+01:00', autocommit = 0"
            Start-Client
            $null = Import-HostService -Demo $demo -Unit $unit

            Assert-History -Report (Complete-Workload -Demo $demo)
            Invoke-MysqlQuery -Demo $demo -Query "SELECT variable_name FROM performance_schema.persisted_variables
                WHERE variable_name NOT RLIKE '^rpl_|gtid'" | Should -Be max_connections
            $script:release = New-ReleaseAfterImport -Demo $demo
        }

        It 'rehearses 8.4 on a cluster of its own while clients write' {
            $null = Assert-Rehearsal $demo $release -Accept LogFolderLost {
                $client = 'env', "MYSQL_PWD=$($demo.Driver.Password)", $demo.Driver.Client, '-h127.0.0.1', '-uroot', '-Ne'
                Invoke-VmGuest mysql 2.0 -Node $n1.Name -Command ($client + 'CREATE SCHEMA shadow')
                $null = Wait-Until { Invoke-VmGuest mysql 2.0 -Node $n2.Name -Command ($client + "SHOW SCHEMAS LIKE 'shadow'") } `
                    -Because 'the shadows replicate'
            }
            Invoke-MysqlQuery -Demo $demo -Node $demo.Hosts -Query "SHOW SCHEMAS LIKE 'shadow'" | Should -BeNullOrEmpty
        }

        It 'aborts after a switchover during the copy' {
            Publish-StandbyRelease -Demo $demo -Release $release
            Start-Client
            $null = Switch-AppVersion @on @limit -Version 2.0 -CopyOnly 6>$null
            Suspend-Workload -Demo $demo -Disconnect
            Wait-MysqlReplica -Demo $demo -Node $n2 -Primary $n1
            Start-Primary $n2
            Connect-FormerPrimary $n1
            $readers = "SELECT 1 FROM information_schema.processlist WHERE user = 'replicator'"
            Wait-Condition -Demo $demo -What 'n1 has no replica' -Condition {
                -not (Invoke-MysqlQuery -Demo $demo -Node $n1 -Query $readers)
            }

            { Switch-AppVersion @on @limit -Version 2.0 6>$null } | Should -Throw '*role has changed*'

            Set-WorkloadStage -Demo $demo -Name switchover -Switches 1
            Wait-Workload -Demo $demo
            Complete-DemoStage -Demo $demo -Stage switchover -Version 1.0
        }

        It 'switches with the new roles, and says what it has compared' {
            Invoke-Switch forward 2.0 { $script:results = Switch-AppVersion @on @limit -Version 2.0 }

            Assert-BinaryLog | Should -Be /var/lib/mysql
            $results.Verification.Phase | Select-Object -Unique | Should -Be precopy, verify
            $results.Verification.Differences + $results.Verification.Repaired | Should -BeNullOrEmpty
        }

        It 'goes back by replication' {
            Invoke-Switch back 1.0 { Undo-AppUpgrade @on @limit -Version 2.0 -Force }

            Invoke-Host $demo.Hosts 'find /var/lib/mysql/.vmproxy -name mysql.ibd' | Should -BeNullOrEmpty
        }

        It 'upgrades to the same release again, and compares the versions under load' {
            Publish-StandbyRelease -Demo $demo -Release $release
            Invoke-Switch 'forward again' 2.0 { Switch-AppVersion @on @limit -Version 2.0 }

            $records = Compare-AppVersion @on -Data

            $records | Should -HaveCount 2
            $records.Differences | Should -BeNullOrEmpty
            $records.Objects | Should -Be 4, 4
        }

        It 'fails over when the primary loses power, and takes it back as a replica' {
            # A commit that the replica never got would keep the former primary from following it.
            Suspend-Workload -Demo $demo -Disconnect
            Stop-DemoNode -Demo $demo -Index 1
            # Otherwise the semi-synchronous plugin waits for the dead primary.
            Invoke-MysqlQuery -Demo $demo -Node $n1 -Query 'SET GLOBAL replica_net_timeout = 1; STOP REPLICA IO_THREAD;
                SET GLOBAL replica_net_timeout = DEFAULT;
                SELECT received_transaction_set INTO @received FROM performance_schema.replication_connection_status;
                DO WAIT_FOR_EXECUTED_GTID_SET(@received)'
            Start-Primary $n1
            Set-WorkloadStage -Demo $demo -Name failover -Switches 1
            Wait-Workload -Demo $demo

            Start-TestbedNode -Testbed $demo.Testbed -Node n2 -Address $n2.Address
            Wait-Server $n2
            $demo.VmNodes[1] = $n2 | Connect-VmNode -TimeoutSec 60
            Connect-FormerPrimary $n2

            Complete-DemoStage -Demo $demo -Stage failover -Version 2.0
        }

        It 'goes back with a full copy, and forward again' {
            $null = Set-AppSetting @on -Name MYSQL_FULL_COPY -Value yes
            Invoke-Switch 'full copy' 1.0 { Switch-AppVersion @on @limit -Version 1.0 }
            $null = Remove-AppSetting @on -Name MYSQL_FULL_COPY -Force

            Invoke-Host $demo.Hosts 'ls /var/lib/mysql/.vmproxy/replaced/mysql.ibd /var/log/mysql/.*replaced/mysql-bin.index' |
                Should -HaveCount 4
            Assert-BinaryLog | Should -Be /var/log/mysql
            Invoke-Switch 'last switch' 2.0 { Switch-AppVersion @on @limit -Version 2.0 }
        }

        It 'exports 8.4 to new units' {
            $null = Invoke-DemoHandover -Demo $demo -Stage export -Version 2.0 -Command { Export-AppVersion @on -Force }

            Invoke-Host $demo.Hosts 'systemctl is-active mysql-2.0' | Should -Be active, active
        }

        It 'imports those by their port, and gives the data back to them' {
            $null = Invoke-DemoHandover -Demo $demo -Stage 'second import' -Version 2.0 -Command {
                Import-AppVersion @on @import -Version 3.0 -Path "$($demo.Folder)/3.0" -Port 3306
            }
            $null = Invoke-DemoHandover -Demo $demo -Stage 'second export' -Version 2.0 -Command { Export-AppVersion @on -Force }

            Invoke-Host $demo.Hosts 'systemctl is-active mysql-2.0' | Should -Be active, active
            Invoke-MysqlQuery -Demo $demo -Node $demo.Hosts -Query 'SELECT user FROM mysql.user' | Should -Not -Contain vmproxy
        }

        It 'serves after a reboot without the daemon, and keeps the stale unit blocked' {
            Suspend-Workload -Demo $demo -Disconnect
            $null = Uninstall-VmNode -Node $demo.VmNodes -RemoveState -Force 6>$null
            'n1', 'n2' | ForEach-Object { Restart-TestbedNode -Testbed $demo.Testbed -Node $_ }
            Wait-Server $demo.Hosts

            Complete-DemoStage -Demo $demo -Stage reboot -Version 2.0
            Invoke-Host $demo.Hosts "systemctl start $unit 2>/dev/null || :; systemctl is-active $unit || :" |
                Should -Be inactive, inactive
        }

        It 'has kept every acknowledged write' {
            $report = Complete-Workload -Demo $demo

            Assert-History -Report $report
            $stages = $report.Stages | Where-Object Stage -Match '^after '
            $stages.Servers -replace '^\w+ (\d+\.\d+).* (\d+)\)$', '$1 n$2' |
                Should -Be ('8.0 n2', '8.4 n2', '8.0 n2', '8.4 n2', '8.4 n1', '8.0 n1' + @('8.4 n1') * 5)
        }
    }
}
