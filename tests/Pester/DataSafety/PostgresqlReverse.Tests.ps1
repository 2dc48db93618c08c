# Physical copies, and rollbacks after reverse replication. compare.sh compares all data of both servers in every pause.

Describe 'The postgresql recipe with a physical copy and reverse replication' -Tag DataSafety {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
        . (Join-Path $files 'Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet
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
        Invoke-Sql "\include '$files/veto.sql'"
        $script:vetoed = 'cannot apply public.picky in database shop: vetoed'
        Publish-StandbyRelease -Demo $demo -Release $newer
        Set-QuickLogin

        # A full copy makes new databases.
        function Get-OlderOid { Invoke-GuestSql 1.0 "SELECT oid FROM pg_database WHERE datname = 'shop'" }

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

    It 'goes forward with every write' {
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
        Wait-RollbackReady
    }

    It 'keeps its objects out of the application''s dumps' {
        Invoke-PostgresqlClient -Demo $demo -Program pg_dumpall -ArgumentList '--schema-only' | Select-String vmproxy |
            Should -BeNullOrEmpty
        Get-Dump site '--clean', '--create' | Select-String vmproxy | Should -BeNullOrEmpty
    }

    It 'lets <Do> through, and would end replication' -ForEach @(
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

    It 'runs no code of another role as the superuser' {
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

    It 'lets a database be renamed, and goes on if that is undone' {
        $guard = "FROM pg_stat_activity WHERE application_name ~ '^vmproxy_cutover ' AND state = 'idle in transaction'"
        Wait-Condition -Demo $demo -What 'the guard holds back no cleanup' -Condition {
            Invoke-Sql "SELECT 1 $guard AND backend_xid IS NULL AND backend_xmin IS NULL AND query ~ 'lock_timeout'"
        }
        Invoke-Sql 'BEGIN', 'ALTER DATABASE site RENAME TO renamed', 'ALTER DATABASE postgres RENAME TO other', 'ROLLBACK'
        Invoke-Sql "SET lock_timeout = '8s'", 'VACUUM FULL pg_database'
    }

    It 'names a rejected row in the plan of a rollback' {
        Invoke-UnfencedSql 1.0 'INSERT INTO veto VALUES (1)'
        Invoke-Sql 'BEGIN', 'UPDATE captured SET id = id', 'INSERT INTO picky DEFAULT VALUES', 'COMMIT'
        try { Get-RollbackWarning | Should -BeLike "*The rollback copies everything, because version 1.0 $vetoed*" }
        finally { Invoke-UnfencedSql 1.0 'DELETE FROM veto' }
    }

    It 'plans a full copy while the pause would have too many large objects to copy' {
        $id = Invoke-Sql "SELECT lo_from_bytea(0, repeat('x', 18 << 20)::bytea)"
        try { Get-RollbackWarning | Should -BeLike '*copies everything, because the large objects written in database shop*' }
        finally { $null = Invoke-Sql "SELECT lo_unlink($id)" }
    }

    It 'goes back with every write and migration, and copies nothing' {
        $null = Restart-AppVersion postgresql 1.0 -Node $demo.VmNodes -ErrorAction Stop
        Wait-RollbackReady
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

    It 'names the table and error that stop a waiting copy, and gives the target its previous data again' {
        $identity = { Invoke-GuestSql 2.0 'SELECT system_identifier FROM pg_control_system()' -Database postgres }
        $before = & $identity
        $null = Switch-AppVersion postgresql 2.0 -Node $demo.VmNodes -CopyOnly -ErrorAction Stop -WarningAction Ignore
        Invoke-UnfencedSql 2.0 'INSERT INTO veto VALUES (1)'
        Invoke-Sql 'INSERT INTO picky DEFAULT VALUES'
        Wait-Condition -Demo $demo -What 'the copy is aborted' -Condition {
            (Get-AppTraffic postgresql -Node $demo.VmNodes -WarningAction Ignore).Cutover.Reason -like "*2.0 $vetoed*"
        }
        Wait-Condition -Demo $demo -What 'the copy is deleted' -Condition {
            -not ((Invoke-VmGuest postgresql 2.0 -Node $demo.VmNodes -Command ls, /var/lib/postgresql) -match '^(data\.|cutover)')
        }
        & $identity | Should -Be $before
    }

    It 'dumps and restores what pg_upgrade refuses' {
        Wait-Cleanup
        Invoke-Sql 'CREATE TYPE callback AS (name regproc)', "CREATE TABLE handlers AS SELECT '(now)'::callback AS handler",
            "CREATE TABLE padding WITH (fillfactor = 10) AS SELECT repeat('x', 800) FROM generate_series(1, 16000)"
        { Switch-Postgresql 2.0 } | Should -Throw '*handlers.handler*'
        Wait-Cleanup
        $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD auto -Node $demo.VmNodes
        Switch-Postgresql 2.0
        Invoke-Sql 'TABLE handlers', 'SHOW app.region' | Should -Be '(now)', "it's"
    }

    It 'activates the older version with the writes that have arrived when the newer one is down' {
        $insert = "INSERT INTO lists (key, value) VALUES ('last', 1) RETURNING id"
        Wait-RollbackReady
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
