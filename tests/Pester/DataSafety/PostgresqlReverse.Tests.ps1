# Physical copies, and rollbacks after reverse replication. compare.sh compares all data of both servers in every pause.

Describe 'The postgresql recipe with a physical copy and reverse replication' {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
        . (Join-Path $files 'Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-CutoverFleet -Demo $demo
        $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD physical -Node $demo.VmNodes
        $older, $newer = '1.0', '2.0' | ForEach-Object {
            $release = Initialize-CutoverRelease -Demo $demo -Version $_
            Copy-Item "$files/*" $release.Path
            if ($_ -eq '1.0') { Add-Content "$($release.Path)/postgresql.conf" "app.region = 'it''s'", 'max_connections = 77' }
            New-AppRelease @release -PauseHook 'inject.sh' -VerifyHook 'compare.sh'
        }
        Start-CutoverService -Demo $demo -Release $older -Megabytes 1
        $null = Invoke-Sql "\include '$files/objects.sql'", '\connect shop', "\include '$files/awkward.sql'"
        # pg_upgrade cannot restore a database whose name is not in its encoding.
        Invoke-Sql "UPDATE pg_database SET datname = replace(datname, chr(233), 'e') WHERE datname LIKE 'a=b%'"
        Invoke-Sql "CREATE INDEX ON articles USING gin (to_tsvector('english', body))"
        Publish-StandbyRelease -Demo $demo -Release $newer

        function Wait-Rollback([bool] $Ready, [string] $Status = '*') {
            Wait-Condition -Demo $demo -What "the rollback's readiness is $Ready" -Condition {
                $traffic = Get-AppTraffic -Application postgresql -Node $demo.VmNodes -WarningAction Ignore
                $traffic.RollbackReady -eq $Ready -and $traffic.RollbackStatus -like $Status
            }
        }

        # A full copy makes new databases.
        function Get-OlderOid { Invoke-GuestSql 1.0 "SELECT oid FROM pg_database WHERE datname = 'shop'" }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'goes forward and back with every write, and copies nothing on the way back' -Tag DataSafety {
        $schema, $oid = (Get-Schema), (Get-OlderOid)
        $table = Invoke-Sql "SELECT 'orders'::regclass::oid"
        Switch-Postgresql 2.0 -DuringCopy '\include writes.sql'
        $null = Invoke-Sql "\cd '$files'", '\include writes.sql'
        Invoke-Sql "SELECT 'orders'::regclass::oid" | Should -Be $table
        Invoke-Sql "SELECT id FROM articles WHERE words @@ to_tsquery('english', 'added')" | Should -Be 1
        Invoke-Sql "SELECT count(*) > 0 FROM pg_stats WHERE tablename = 'twins'" | Should -Be t
        Invoke-Sql 'SET enable_seqscan = off',
            "SELECT id FROM articles WHERE to_tsvector('english', body) @@ to_tsquery('english', 'added')" | Should -Be 1
        Invoke-Sql 'SHOW app.region', 'SHOW max_connections', 'SHOW cluster_name' | Should -Be "it's", 77, 'release 2.0'

        Wait-Rollback $true
        $null = Restart-AppVersion postgresql 1.0 -Node $demo.VmNodes -ErrorAction Stop
        Wait-Rollback $true
        Switch-Postgresql 1.0 -DuringCopy '\include writes.sql'
        Get-OlderOid | Should -Be $oid
        Invoke-Sql 'SELECT count(*) FROM orders' | Should -Be 4
        Compare-Object $schema (Get-Schema) -CaseSensitive | Should -BeNullOrEmpty

        # The later tests do not need this database, and are quicker without it.
        Invoke-Sql (Invoke-Sql "SELECT format('DROP DATABASE %I', datname) FROM pg_database WHERE datname LIKE 'a=b%'")
    }

    It 'gives the target its previous data again after an abort' -Tag Recipes {
        $identity = { Invoke-GuestSql 2.0 'SELECT system_identifier FROM pg_control_system()' -Database postgres }
        $before = & $identity
        { Switch-Postgresql 2.0 -DuringCopy 'SELECT 1 / 0' } | Should -Throw '*division by zero*'
        Wait-Condition -Demo $demo -What 'the copy is deleted' -Condition {
            -not ((Invoke-VmGuest postgresql 2.0 -Node $demo.VmNodes -Command ls, /var/lib/postgresql) -match '^(data\.|cutover)')
        }
        & $identity | Should -Be $before
    }

    It 'lets DDL through, reports it, and then rolls back by a full copy' -Tag Recipes {
        $oid = Get-OlderOid
        Switch-Postgresql 2.0
        Invoke-Sql 'CREATE TABLE late AS SELECT 1 AS n', 'UPDATE late SET n = 2',
            'CREATE FUNCTION pg_temp.plain() RETURNS void LANGUAGE sql AS $$ALTER TABLE twins SET UNLOGGED$$',
            'CREATE PROCEDURE pg_temp.built() LANGUAGE plpgsql AS $$BEGIN EXECUTE $q$ALTER TABLE twins SET UNLOGGED$q$; END$$',
            'BEGIN', 'SELECT pg_temp.plain()', 'ROLLBACK', 'BEGIN', 'CALL pg_temp.built()', 'ROLLBACK',
            'ALTER TABLE twins SET UNLOGGED',
            'ALTER TABLE lists DROP CONSTRAINT lists_pkey', 'DELETE FROM lists'
        Wait-Rollback $false '*CREATE TABLE AS public.late in database shop*'
        Wait-Cleanup
        Switch-Postgresql 1.0
        Get-OlderOid | Should -Not -Be $oid
        Invoke-Sql 'TABLE late' | Should -Be 2
    }

    It 'finds a row that differs in the older version, and rolls back by a full copy' -Tag Recipes {
        Wait-Cleanup
        Switch-Postgresql 2.0
        Wait-Rollback $true
        Invoke-GuestSql 1.0 'SET default_transaction_read_only = off', 'SET synchronous_commit = local', 'UPDATE late SET n = 3'
        Switch-Postgresql 1.0
        Invoke-Sql 'TABLE late' | Should -Be 2
    }

    It 'frees the WAL that a stuck older version retains, and rolls back by a full copy' -Tag Recipes {
        Wait-Cleanup
        Switch-Postgresql 2.0
        Wait-Rollback $true
        Invoke-GuestSql 1.0 'SET default_transaction_read_only = off', 'SET synchronous_commit = local',
            "INSERT INTO samples VALUES (-1, 'conflict')"
        $null = Set-AppSetting postgresql POSTGRES_ROLLBACK_WAL_MB 16 -Node $demo.VmNodes
        Invoke-Sql "INSERT INTO samples SELECT -n, repeat('x', 1000) FROM generate_series(1, 20000) n"
        Wait-Rollback $false '*more than POSTGRES_ROLLBACK_WAL_MB*'
        Wait-Cleanup
        Remove-AppSetting postgresql POSTGRES_ROLLBACK_WAL_MB -Node $demo.VmNodes -Confirm:$false
        Switch-Postgresql 1.0
        Invoke-Sql 'SELECT count(*) FROM samples WHERE length(body) = 1000' | Should -Be 20000
    }

    It 'dumps and restores what pg_upgrade refuses' -Tag Recipes {
        Wait-Cleanup
        Invoke-Sql 'CREATE TYPE callback AS (name regproc)', "CREATE TABLE handlers AS SELECT '(now)'::callback AS handler",
            "CREATE TABLE padding WITH (fillfactor = 10) AS SELECT repeat('x', 800) FROM generate_series(1, 16000)"
        { Switch-Postgresql 2.0 } | Should -Throw '*handlers.handler*'
        Wait-Cleanup
        $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD auto -Node $demo.VmNodes
        Switch-Postgresql 2.0
        Invoke-Sql 'TABLE handlers', 'SHOW app.region' | Should -Be '(now)', "it's"
    }

    It 'activates the older version with the writes that have arrived when the newer one is down' -Tag Recipes {
        $insert = "INSERT INTO lists (key, value) VALUES ('last', 1) RETURNING id"
        Wait-Rollback $true
        $last = [int](Invoke-Sql $insert)
        Wait-Condition -Demo $demo -What 'it arrives' -Condition { Invoke-GuestSql 1.0 "SELECT 1 FROM lists WHERE id = $last" }
        $newer = @{ Application = 'postgresql'; Version = '2.0'; Node = $demo.VmNodes; Force = $true; ErrorAction = 'Stop' }
        $null = Remove-VmGuest @newer

        $null = Undo-AppUpgrade @newer -AcceptDataLoss

        [int](Invoke-Sql $insert) | Should -BeGreaterThan $last
        Invoke-Sql "SELECT count(*) FROM lists WHERE key = 'last'" | Should -Be 2
        Wait-Cleanup
    }
}
