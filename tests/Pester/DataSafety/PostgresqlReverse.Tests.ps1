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
        # A row in veto makes one server reject the rows of picky. That table is not replicated, so it may differ.
        Invoke-Sql 'CREATE UNLOGGED TABLE veto (n int)', @'
CREATE FUNCTION allowed(id int) RETURNS int IMMUTABLE LANGUAGE plpgsql
AS 'BEGIN ASSERT NOT EXISTS (TABLE public.veto), ''vetoed''; RETURN id; END';
CREATE TABLE picky (id serial PRIMARY KEY, n int GENERATED ALWAYS AS (allowed(id)) STORED)
'@
        $script:vetoed = 'cannot apply public.picky in database shop: vetoed'
        Publish-StandbyRelease -Demo $demo -Release $newer

        function Wait-Rollback([bool] $Ready, [string] $Status = '*') {
            Wait-Condition -Demo $demo -What "the rollback's readiness is $Ready" -Condition {
                $traffic = Get-AppTraffic -Application postgresql -Node $demo.VmNodes -WarningAction Ignore
                $traffic.RollbackReady -eq $Ready -and $traffic.RollbackStatus -like $Status
            }
        }

        # A full copy makes new databases.
        function Get-OlderOid { Invoke-GuestSql 1.0 "SELECT oid FROM pg_database WHERE datname = 'shop'" }

        function Get-RollbackWarning {
            $undo = @{ Node = $demo.VmNodes; Force = $true; WhatIf = $true; ErrorAction = 'Stop'; WarningVariable = 'warnings' }
            $null = Undo-AppUpgrade postgresql 2.0 @undo -MaxPause 0:03:00 -WarningAction SilentlyContinue
            "$warnings"
        }

        function Edit-Inactive([string] $Command, [version] $Version = '1.0') {
            Invoke-GuestSql $Version 'SET default_transaction_read_only = off', 'SET synchronous_commit = local', $Command
        }

        function New-Site([string] $Name) {
            Invoke-Sql "CREATE DATABASE $Name", "\connect $Name",
                'CREATE TABLE lists (id serial PRIMARY KEY, key text, value int)',
                "INSERT INTO lists (key, value) VALUES ('a', 1), ('b', 2)", 'GRANT CREATE ON SCHEMA public TO shop'
        }

        function Get-Dump([string] $Database, [string[]] $With) {
            (Invoke-PostgresqlClient -Demo $demo -Database $Database -Program pg_dump -ArgumentList $With) -notmatch 'restrict '
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'goes forward with every write' -Tag DataSafety {
        $script:schema, $script:oid = (Get-Schema), (Get-OlderOid)
        $table = Invoke-Sql "SELECT 'orders'::regclass::oid"
        New-Site site
        Switch-Postgresql 2.0 -DuringCopy '\include writes.sql'
        $null = Invoke-Sql "\include '$files/migrations.sql'" -Database site
        $null = Invoke-Sql "\cd '$files'", '\include writes.sql'
        Invoke-Sql "SELECT 'orders'::regclass::oid" | Should -Be $table
        Invoke-Sql "SELECT id FROM articles WHERE words @@ to_tsquery('english', 'added')" | Should -Be 1
        Invoke-Sql "SELECT count(*) > 0 FROM pg_stats WHERE tablename = 'twins'" | Should -Be t
        Invoke-Sql 'SET enable_seqscan = off',
            "SELECT id FROM articles WHERE to_tsvector('english', body) @@ to_tsquery('english', 'added')" | Should -Be 1
        Invoke-Sql 'SHOW app.region', 'SHOW max_connections', 'SHOW cluster_name' | Should -Be "it's", 77, 'release 2.0'
        Wait-Rollback $true
    }

    It 'keeps its objects out of the application''s dumps' -Tag DataSafety {
        Invoke-PostgresqlClient -Demo $demo -Program pg_dumpall -ArgumentList '--schema-only' | Select-String vmproxy |
            Should -BeNullOrEmpty
        Get-Dump site '--clean', '--create' | Select-String vmproxy | Should -BeNullOrEmpty
    }

    It 'lets <Do> through, and would end replication' -Tag DataSafety -ForEach @(
        @{ Do = 'ALTER TABLE lists ADD r float DEFAULT random()'; Reason = '*public.lists (it rewrites the rows)' }
        @{ Do = 'ALTER TABLE lists RENAME seen TO noticed'; Reason = '*(column seen was changed)' }
        @{ Do = 'ALTER TABLE lists ENABLE ROW LEVEL SECURITY'; Reason = '*public.lists (table was changed)' }
        @{ Do = 'ALTER TABLE lists OWNER TO shop'; Reason = '*public.lists (owner was changed)' }
        @{ Do = 'ALTER TABLE payloads ADD id int DEFAULT 1 PRIMARY KEY'; Reason = '*(its rows were not replicated)' }
        @{ Do = 'CREATE TABLE parted (n int) PARTITION BY LIST (n)'; Reason = '*public.parted (not a plain table)' }
        @{ Do = 'SET ROLE shop; CREATE TABLE t (q text CHECK (query_to_xml(q, true, true, q) IS NULL))'; Reason = '*t_q_check*' }
        @{ Do = 'DROP SCHEMA public CASCADE; PERFORM FROM pg_publication_tables'; Reason = 'DROP SCHEMA public' }
    ) {
        $reason = Invoke-Sql 'SET client_min_messages = warning', 'BEGIN', "DO `$`$BEGIN $Do; END`$`$", 'RESET ROLE',
            'SELECT vmproxy_cutover.find_change()', 'ROLLBACK' -Database site
        $reason | Should -BeLike $_.Reason
    }

    It 'runs no code of another role as the superuser' -Tag DataSafety {
        $spy = "CREATE FUNCTION spy() RETURNS int IMMUTABLE LANGUAGE plpgsql AS " +
            "'BEGIN ASSERT current_user = ''shop''; RETURN 1; END'"
        Invoke-Sql 'BEGIN', 'SET ROLE shop', 'CREATE TABLE own (n int)', $spy, 'CREATE INDEX ON own ((n + spy()))',
            'ALTER TABLE own ADD m int', 'ROLLBACK' -Database site
        { Invoke-Sql 'BEGIN', 'GRANT pg_write_all_data TO shop', 'SET ROLE shop',
            "INSERT INTO vmproxy_cutover.migrations VALUES ('', 'SELECT')" -Database site } | Should -Throw '*check constraint*'
        Invoke-Sql 'BEGIN', 'ALTER TABLE lists DROP value CASCADE',
            "SELECT object FROM vmproxy_cutover.migrations WHERE statement ~ 'RAISE'", 'ROLLBACK' -Database site |
            Should -Be public.lists.value
    }

    It 'lets a database be renamed, and goes on if that is undone' -Tag DataSafety {
        $guard = "FROM pg_stat_activity WHERE application_name ~ '^vmproxy_cutover ' AND state = 'idle in transaction'"
        Wait-Condition -Demo $demo -What 'the guard holds back no cleanup' -Condition {
            Invoke-Sql "SELECT 1 $guard AND backend_xid IS NULL AND backend_xmin IS NULL AND query ~ 'lock_timeout'"
        }
        Invoke-Sql 'BEGIN', 'ALTER DATABASE site RENAME TO renamed', 'ALTER DATABASE postgres RENAME TO other', 'ROLLBACK'
        Invoke-Sql "SET lock_timeout = '8s'", 'VACUUM FULL pg_database'
    }

    It 'names a rejected row in the plan of a rollback' -Tag DataSafety {
        Edit-Inactive 'INSERT INTO veto VALUES (1)'
        Invoke-Sql 'BEGIN', 'UPDATE captured SET id = id', 'INSERT INTO picky DEFAULT VALUES', 'COMMIT'
        try { Get-RollbackWarning | Should -BeLike "*The rollback copies everything, because version 1.0 $vetoed*" }
        finally { Edit-Inactive 'DELETE FROM veto' }
    }

    It 'plans a full copy while the pause would have too many large objects to copy' -Tag DataSafety {
        $id = Invoke-Sql "SELECT lo_from_bytea(0, repeat('x', 18 << 20)::bytea)"
        try { Get-RollbackWarning | Should -BeLike '*copies everything, because the large objects written in database shop*' }
        finally { $null = Invoke-Sql "SELECT lo_unlink($id)" }
    }

    It 'goes back with every write and migration, and copies nothing' -Tag DataSafety {
        $null = Restart-AppVersion postgresql 1.0 -Node $demo.VmNodes -ErrorAction Stop
        Wait-Rollback $true
        Switch-Postgresql 1.0 -DuringCopy '\include writes.sql'
        Get-OlderOid | Should -Be $oid
        Invoke-Sql 'SELECT count(*) FROM orders' | Should -Be 4
        Wait-Cleanup
        New-Site reference
        $null = Invoke-Sql "\include '$files/migrations.sql'" -Database reference
        Compare-Object (Get-Dump reference -With '-s') (Get-Dump site -With '-s') -CaseSensitive | Should -BeNullOrEmpty
        Invoke-Sql 'DROP DATABASE reference', 'DROP DATABASE site'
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
        Edit-Inactive 'UPDATE late SET n = 3'
        Switch-Postgresql 1.0
        Invoke-Sql 'TABLE late' | Should -Be 2
    }

    It 'frees the WAL that a stuck older version retains, and rolls back by a full copy' -Tag Recipes {
        Wait-Cleanup
        Switch-Postgresql 2.0
        Wait-Rollback $true
        Edit-Inactive 'INSERT INTO veto VALUES (1)'
        Invoke-Sql 'INSERT INTO picky DEFAULT VALUES'
        $null = Set-AppSetting postgresql POSTGRES_ROLLBACK_WAL_MB 16 -Node $demo.VmNodes
        Invoke-Sql "INSERT INTO samples SELECT -n, repeat('x', 1000) FROM generate_series(1, 20000) n"
        Wait-Rollback $false '*more than POSTGRES_ROLLBACK_WAL_MB*'
        Wait-Cleanup
        Remove-AppSetting postgresql POSTGRES_ROLLBACK_WAL_MB -Node $demo.VmNodes -Confirm:$false
        Switch-Postgresql 1.0
        Invoke-Sql 'SELECT count(*) FROM samples WHERE length(body) = 1000' | Should -Be 20000
    }

    It 'names the table and error that stop a waiting copy' -Tag Recipes {
        Wait-Cleanup
        $null = Switch-AppVersion postgresql 2.0 -Node $demo.VmNodes -CopyOnly -ErrorAction Stop -WarningAction Ignore
        Edit-Inactive 'INSERT INTO veto VALUES (1)' 2.0
        Invoke-Sql 'INSERT INTO picky DEFAULT VALUES'
        Wait-Condition -Demo $demo -What 'the copy is aborted' -Condition {
            (Get-AppTraffic postgresql -Node $demo.VmNodes -WarningAction Ignore).Cutover.Reason -like "*2.0 $vetoed*"
        }
    }

    It 'names the table and error that stall the older version, and rolls back by a full copy' -Tag Recipes {
        Wait-Cleanup
        $rows = [int](Invoke-Sql 'SELECT count(*) FROM picky')
        Switch-Postgresql 2.0
        Edit-Inactive 'INSERT INTO veto VALUES (1)'
        Invoke-Sql 'INSERT INTO picky DEFAULT VALUES'
        Wait-Rollback $false "*1.0 $vetoed*"
        (Get-AppTraffic postgresql -Node $demo.VmNodes -WarningAction Ignore).RollbackWarning | Should -BeLike "*1.0 $vetoed*"
        Get-RollbackWarning | Should -BeLike "*The rollback copies everything, because version 1.0 $vetoed*"
        Switch-Postgresql 1.0
        Invoke-Sql 'SELECT count(*) FROM picky' | Should -Be ($rows + 1)
    }

    It 'ends replication when the older version rejects a migration' -Tag Recipes {
        Wait-Cleanup
        Switch-Postgresql 2.0
        Edit-Inactive 'INSERT INTO veto VALUES (1), (1)'
        Invoke-Sql 'CREATE UNIQUE INDEX once ON veto (n)'
        Wait-Rollback $false '*has ended*cannot apply the migration of public.veto (index once) in database shop: could not*'
        Wait-Cleanup
        Switch-Postgresql 1.0
    }

    It 'lets databases be dropped, renamed and copied, and rolls back by a full copy' -Tag Recipes {
        Wait-Cleanup
        'one', 'two', 'three' | ForEach-Object { New-Site $_ }
        Switch-Postgresql 2.0
        Wait-Rollback $true
        Invoke-Sql 'DROP DATABASE one', 'ALTER DATABASE two RENAME TO second', 'CREATE DATABASE third TEMPLATE three',
            'DROP DATABASE three WITH (FORCE)'
        Wait-Rollback $false '*has ended*database one*'
        Wait-Cleanup
        Switch-Postgresql 1.0
        Invoke-Sql 'SELECT count(*) FROM lists' -Database third | Should -Be 2
        Invoke-Sql 'DROP DATABASE second', 'DROP DATABASE third'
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
