# What reverse replication cannot carry never fails a client, and the rollback then copies everything. compare.sh compares all
# data of both servers in every pause.

Describe 'The postgresql recipe when reverse replication cannot go on' {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
        . (Join-Path $files 'Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet -Database postgres
        Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0)
        $compare = @{ 'compare.sh' = Get-Content "$files/compare.sh" }
        $release = New-PostgresqlRelease 2.0 $compare -With @{ VerifyHook = '/bin/bash', 'compare.sh' }
        Publish-StandbyRelease -Demo $demo -Release $release
        Set-QuickLogin
        $lists = 'CREATE TABLE lists (id int PRIMARY KEY); INSERT INTO lists VALUES (1), (2)'
        Invoke-Sql $lists, "\include '$files/veto.sql'", 'CREATE TABLE twins AS VALUES (1), (1)',
            'ALTER TABLE twins REPLICA IDENTITY NOTHING', 'CREATE TABLE samples (id int PRIMARY KEY, body text)'

        function Wait-NotReady([string] $Status) {
            Wait-Condition -Demo $demo -What "the rollback's status is $Status" -Condition {
                $traffic = Get-AppTraffic postgresql -Node $demo.VmNodes -WarningAction Ignore
                $traffic.RollbackReady -eq $false -and $traffic.RollbackStatus -like $Status
            }
        }

        # A full copy makes new databases.
        function Get-OlderOid { Invoke-GuestSql 1.0 "SELECT oid FROM pg_database WHERE datname = 'postgres'" }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'lets DDL through, reports it, and then rolls back by a full copy' -Tag DataSafety {
        $oid = Get-OlderOid
        Switch-Postgresql 2.0
        Invoke-Sql 'CREATE TABLE late AS SELECT 1 AS n', 'UPDATE late SET n = 2',
            'CREATE FUNCTION pg_temp.plain() RETURNS void LANGUAGE sql AS $$ALTER TABLE twins SET UNLOGGED$$',
            'CREATE PROCEDURE pg_temp.built() LANGUAGE plpgsql AS $$BEGIN EXECUTE $q$ALTER TABLE twins SET UNLOGGED$q$; END$$',
            'BEGIN', 'SELECT pg_temp.plain()', 'ROLLBACK', 'BEGIN', 'CALL pg_temp.built()', 'ROLLBACK',
            'ALTER TABLE twins SET UNLOGGED',
            'ALTER TABLE lists DROP CONSTRAINT lists_pkey', 'DELETE FROM lists'
        Wait-NotReady '*CREATE TABLE AS public.late in database postgres*'
        Wait-Cleanup
        Switch-Postgresql 1.0
        Get-OlderOid | Should -Not -Be $oid
        Invoke-Sql 'TABLE late' | Should -Be 2
    }

    It 'frees the WAL that a stuck older version retains, and rolls back by a full copy' -Tag DataSafety {
        Wait-Cleanup
        Switch-Postgresql 2.0
        Wait-RollbackReady
        Invoke-UnfencedSql 1.0 'INSERT INTO veto VALUES (1)'
        Invoke-Sql 'INSERT INTO picky DEFAULT VALUES'
        $null = Set-AppSetting postgresql POSTGRES_ROLLBACK_WAL_MB 16 -Node $demo.VmNodes
        Invoke-Sql "INSERT INTO samples SELECT -n, repeat('x', 1000) FROM generate_series(1, 20000) n"
        Wait-NotReady '*more than POSTGRES_ROLLBACK_WAL_MB*'
        Wait-Cleanup
        Remove-AppSetting postgresql POSTGRES_ROLLBACK_WAL_MB -Node $demo.VmNodes -Confirm:$false
        Switch-Postgresql 1.0
        Invoke-Sql 'SELECT count(*) FROM samples WHERE length(body) = 1000' | Should -Be 20000
        Invoke-Sql 'TRUNCATE samples'
    }

    It 'names the table and error that stall the older version, and rolls back by a full copy' -Tag Recipes {
        Wait-Cleanup
        $vetoed = 'cannot apply public.picky in database postgres: vetoed'
        $rows = [int](Invoke-Sql 'SELECT count(*) FROM picky')
        Switch-Postgresql 2.0
        Invoke-UnfencedSql 1.0 'INSERT INTO veto VALUES (1)'
        Invoke-Sql 'INSERT INTO picky DEFAULT VALUES'
        Wait-NotReady "*1.0 $vetoed*"
        (Get-AppTraffic postgresql -Node $demo.VmNodes -WarningAction Ignore).RollbackWarning | Should -BeLike "*1.0 $vetoed*"
        Get-RollbackWarning | Should -BeLike "*The rollback copies everything, because version 1.0 $vetoed*"
        Switch-Postgresql 1.0
        Invoke-Sql 'SELECT count(*) FROM picky' | Should -Be ($rows + 1)
    }

    It 'ends replication when the older version rejects a migration' -Tag Recipes {
        Wait-Cleanup
        Switch-Postgresql 2.0
        Invoke-UnfencedSql 1.0 'INSERT INTO veto VALUES (1), (1)'
        Invoke-Sql 'CREATE UNIQUE INDEX once ON veto (n)'
        Wait-NotReady '*has ended*cannot apply the migration of public.veto (index once) in database postgres: could not*'
        Wait-Cleanup
        Switch-Postgresql 1.0
    }

    It 'lets databases be dropped, renamed and copied, and rolls back by a full copy' -Tag Recipes {
        Wait-Cleanup
        'one', 'two', 'three' | ForEach-Object { Invoke-Sql "CREATE DATABASE $_", "\connect $_", $lists }
        Switch-Postgresql 2.0
        Wait-RollbackReady
        Invoke-Sql 'DROP DATABASE one', 'ALTER DATABASE two RENAME TO second', 'CREATE DATABASE third TEMPLATE three',
            'DROP DATABASE three WITH (FORCE)'
        Wait-NotReady '*has ended*database one*'
        Wait-Cleanup
        Switch-Postgresql 1.0
        Invoke-Sql 'SELECT count(*) FROM lists' -Database third | Should -Be 2
    }
}
