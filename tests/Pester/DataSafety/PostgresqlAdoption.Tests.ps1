# The postgresql recipe takes over from a release that was made without it. Both run the same major version.

Describe 'The postgresql recipe after a release without it' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot '../Recipes/postgresql/Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-CutoverFleet -Demo $demo
        $programs = Get-DemoProgram -Demo $demo -Version 1.0
        $tree = (New-Item -ItemType Directory (Join-Path $demo.Folder 'own')).FullName
        Copy-Item (Join-Path $PSScriptRoot '../Recipes/postgresql/own-start.sh') $tree
        $older = New-AppRelease $tree -Application postgresql -Version 1.0 -Start 'own-start.sh' -User postgres -Port tcp/5432 `
            -State '/srv/database' -Environment @{ POSTGRES_BIN = $programs } -SigningKey $demo.SigningKey `
            -HealthHook "$programs/pg_isready", '--host=/tmp'
        Start-CutoverService -Demo $demo -Release $older -Megabytes 1
        $pooler = (New-Item -ItemType Directory (Join-Path $demo.Folder 'pooler')).FullName
        Copy-Item "$PSScriptRoot/../Recipes/postgresql/own-pooler.sh", "$root/scripts/cutover/postgresql/pgbouncer.ini" $pooler
        $null = Set-AppSetting pgbouncer POSTGRES_PASSWORD $demo.Driver.Password -Node $demo.VmNodes
        $null = New-AppRelease $pooler pgbouncer 1.0 -Start 'own-pooler.sh' -User postgres -Port tcp/6432 -HostPort tcp/5432 `
            -SigningKey $demo.SigningKey | Publish-AppVersion -Node $demo.VmNodes | Wait-AppUpgrade -TimeoutSec 120
        $newer = Initialize-CutoverRelease -Demo $demo -Version 2.0
        $newer.Environment = @{ PGBOUNCER_HOST = '127.0.0.1' }
        Publish-StandbyRelease -Demo $demo -Release (New-AppRelease @newer)

        function Restart-Node {
            Stop-DemoNode -Demo $demo -Index 0
            Start-DemoNode -Demo $demo -Index 0
            Wait-Condition -Demo $demo -What 'all guests run again' -Condition {
                @(Get-AppVersion -Node $demo.VmNodes | Where-Object State -EQ Running).Count -eq 3
            }
        }

        function Get-TransactionCount {
            [int](Invoke-Sql 'SELECT count(*) FROM pgbench_history')
        }

        # Behind PgBouncer, no transaction may fail, and each is stored once.
        function Invoke-UnderPgbench([scriptblock] $Step) {
            $wait = {
                $count = Get-TransactionCount
                Wait-Condition -Demo $demo -What 'pgbench writes' -Condition { (Get-TransactionCount) -gt $count + 20 }
            }
            $earlier = Get-TransactionCount
            $report = Join-Path $demo.Folder 'pgbench.log'
            $arguments = "-h $($demo.Hosts[0].Address) -p 6432 -U postgres --no-vacuum --client=4 --rate=20 --time=600 shop"
            $pgbench = Start-Process "$programs/pgbench" $arguments -Environment @{ PGPASSWORD = $demo.Driver.Password } `
                -RedirectStandardOutput $report -PassThru
            try { $wait, $Step, $wait | ForEach-Object { $null = & $_ } }
            finally {
                # pgbench takes this signal for the end of its time.
                & /bin/kill -ALRM $pgbench.Id
                $pgbench.WaitForExit()
            }
            $pgbench.ExitCode | Should -Be 0
            $stored = (Get-TransactionCount) - $earlier
            Get-Content $report | Should -Contain "number of transactions actually processed: $stored"
            $balances, $deltas = Invoke-Sql 'SELECT sum(abalance) FROM pgbench_accounts', 'SELECT sum(delta) FROM pgbench_history'
            $balances | Should -Be $deltas
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'names what the older server needs' {
        { Switch-Postgresql 2.0 } | Should -Throw '*set wal_level = logical*role postgres has no SCRAM password*'
    }

    It 'switches under pgbench once that is done' {
        Invoke-Sql 'ALTER SYSTEM SET wal_level = logical', "ALTER ROLE postgres PASSWORD `$q`$$($demo.Driver.Password)`$q`$"
        Restart-Node
        Invoke-PostgresqlClient -Demo $demo -Program pgbench -ArgumentList '--initialize', '--foreign-keys', '--quiet'

        Invoke-UnderPgbench { Switch-Postgresql 2.0 }

        Assert-PostgresqlData -Demo $demo
    }

    It 'resumes the pooler after a restart that ran no resume hook' {
        Invoke-UnderPgbench {
            $crash = 'recipe/pooler.sh PAUSE && kill -QUIT $(head -1 $VM_STATE/data/postmaster.pid)'
            Invoke-VmGuest postgresql 2.0 -Node $demo.VmNodes -Command sh, -c, $crash -ErrorAction Stop
            Wait-Condition -Demo $demo -What 'the pooler responds' -Condition {
                try { Invoke-PostgresqlClient -Demo $demo -Program psql -ArgumentList 'port=6432', '-Atc', 'SELECT 1' }
                catch { $false }
            }
        }
    }

    It 'keeps the copy through a power cut' {
        $count = Get-TransactionCount
        Restart-Node
        Invoke-Sql 'SHOW cluster_name' | Should -Be 'release 2.0'
        Get-TransactionCount | Should -Be $count
    }

    It 'goes back under pgbench, and leaves nothing in the older server' {
        Invoke-UnderPgbench { Undo-AppUpgrade postgresql 2.0 -Node $demo.VmNodes -MaxPause 0:03:00 -Force -ErrorAction Stop }

        Wait-Cleanup
        Invoke-Sql 'SHOW data_directory' | Should -Be '/srv/database/db'
        Assert-PostgresqlData -Demo $demo
    }
}
