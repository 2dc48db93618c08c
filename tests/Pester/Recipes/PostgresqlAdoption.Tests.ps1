# The postgresql recipe takes over from a release that was made without it. Both run the same major version.

Describe 'The postgresql recipe after a release without it' -Tag Recipes {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'postgresql/Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-CutoverFleet -Demo $demo
        $programs = Get-DemoProgram -Demo $demo -Version 1.0
        $tree = (New-Item -ItemType Directory (Join-Path $demo.Folder 'own')).FullName
        Copy-Item (Join-Path $PSScriptRoot 'postgresql/own-start.sh') $tree
        $older = New-AppRelease $tree -Application postgresql -Version 1.0 -Start 'own-start.sh' -User postgres -Port tcp/5432 `
            -State '/srv/database' -Environment @{ POSTGRES_BIN = $programs } -SigningKey $demo.SigningKey `
            -HealthHook "$programs/pg_isready", '--host=/tmp'
        Start-CutoverService -Demo $demo -Release $older -Megabytes 1
        $newer = Initialize-CutoverRelease -Demo $demo -Version 2.0
        $newer.Environment.Remove('POSTGRES_BIN')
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
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'names what the older server needs, and switches once that is done' {
        { Switch-Postgresql 2.0 } | Should -Throw '*set wal_level = logical*role postgres has no SCRAM password*'
        Invoke-Sql 'ALTER SYSTEM SET wal_level = logical', "ALTER ROLE postgres PASSWORD `$q`$$($demo.Driver.Password)`$q`$"
        Restart-Node
        Switch-Postgresql 2.0
        Assert-PostgresqlData -Demo $demo
    }

    It 'goes back and forward under pgbench behind PgBouncer, without an error' {
        Invoke-PostgresqlClient -Demo $demo -Program pgbench -ArgumentList '--initialize', '--foreign-keys', '--quiet'
        $report = Join-Path $demo.Folder 'pgbench.log'
        $arguments = "-h $($demo.Hosts[0].Address) -p 6432 -U postgres --no-vacuum --client=4 --rate=100 --time=600 shop"
        $pgbench = Start-Process "$programs/pgbench" $arguments -Environment @{ PGPASSWORD = $demo.Driver.Password } `
            -RedirectStandardOutput $report -PassThru
        try {
            foreach ($version in '1.0', '2.0') {
                Switch-Postgresql $version
                $count = Get-TransactionCount
                Wait-Condition -Demo $demo -What 'pgbench continues' -Condition { (Get-TransactionCount) -gt $count + 20 }
            }
        }
        finally {
            # pgbench takes this signal for the end of its time.
            & /bin/kill -ALRM $pgbench.Id
            $pgbench.WaitForExit()
        }
        $pgbench.ExitCode | Should -Be 0
        Get-Content $report | Should -Contain "number of transactions actually processed: $(Get-TransactionCount)"
        Invoke-Sql 'SELECT sum(abalance) FROM pgbench_accounts' | Should -Be (Invoke-Sql 'SELECT sum(delta) FROM pgbench_history')
    }

    It 'keeps the copy through a power cut' {
        $count = Get-TransactionCount
        Restart-Node
        Invoke-Sql 'SHOW cluster_name' | Should -Be 'release 2.0'
        Get-TransactionCount | Should -Be $count
    }

    It 'leaves nothing in the older server after Undo-AppUpgrade' {
        Undo-AppUpgrade postgresql 2.0 -Node $demo.VmNodes -Force -ErrorAction Stop
        Wait-Cleanup
        Invoke-Sql 'SHOW data_directory' | Should -Be '/srv/database/db'
        Assert-PostgresqlData -Demo $demo
    }
}
