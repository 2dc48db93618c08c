# What the postgresql recipe carries, refuses and detects, on a real node. The tests build on each other.

Describe 'The postgresql recipe' -Tag DataSafety {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
        . (Join-Path $files 'Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet
        # Every rollback here is a full copy. PostgresqlReverse.Tests.ps1 has the others.
        $null = Set-AppSetting postgresql POSTGRES_REVERSE_REPLICATION no -Node $demo.VmNodes
        $older, $newer = '1.0', '2.0' | ForEach-Object {
            $release = Initialize-CutoverRelease -Demo $demo -Version $_
            Copy-Item "$files/*" $release.Path
            # As a Windows editor saves them.
            Set-Content "$($release.Path)/postgresql.conf" "include 'more.conf'`r" -Encoding utf8BOM
            Set-Content "$($release.Path)/pg_hba.conf" "host all all all scram-sha-256`r" -Encoding utf8BOM
            Set-Content "$($release.Path)/more.conf" 'max_prepared_transactions = 2'
            New-AppRelease @release -PauseHook 'inject.sh' -VerifyHook 'compare.sh'
        }
        Start-CutoverService -Demo $demo -Release $older -Megabytes 1
        $null = Invoke-Sql "\include '$files/objects.sql'", '\connect shop', "\include '$files/awkward.sql'"
        Invoke-Sql 'ALTER SYSTEM SET max_connections = 123'
        Restart-Postgresql 1.0
        Publish-StandbyRelease -Demo $demo -Release $newer
        Set-QuickLogin

        function Skip-WithoutNewerServer {
            if (-not (Get-Command micromamba -ErrorAction Ignore)) {
                Set-ItResult -Skipped -Because 'PostgreSQL 18 needs micromamba'
            }
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'rejects a client without the password' {
        { Invoke-Sql '\connect password=wrong' } | Should -Throw '*password authentication failed*'
    }

    It 'takes no writes in a version that has not been switched to' {
        { Invoke-GuestSql 2.0 'CREATE TABLE early ()' -Database postgres } | Should -Throw '*read-only transaction*'
    }

    It 'warns of what the newer PostgreSQL treats differently' {
        Skip-WithoutNewerServer
        $output = Test-PostgresqlSwitch 2.0
        'computes public.articles.words again', 'can miss values of public.articles.kept',
            'refreshes public.counted without a search path, which fails if public.count_articles()' |
            ForEach-Object { $output | Should -BeLike "*$_*" }
    }

    It 'refuses a policy whose column has the name of a newer function' {
        Skip-WithoutNewerServer
        Invoke-Sql 'CREATE TABLE notes ("system_user" text)', 'CREATE POLICY own ON notes USING ("system_user" IS NULL)'
        try { { Test-PostgresqlSwitch 2.0 } | Should -Throw '*public.notes.system_user*rename*' }
        finally { Invoke-Sql 'DROP TABLE notes' }
    }

    It 'carries every kind of object and write to <_>' -ForEach '2.0', '1.0' {
        $schema = Get-Schema
        $orders = [int](Invoke-Sql 'SELECT count(*) FROM orders')
        $updates = 'UPDATE captured SET id = id + 1; UPDATE visits SET hits = hits + 1;'
        $replicated = "SELECT 1 / count(*) FROM pg_publication_tables WHERE tablename = 'captured'"
        Switch-Postgresql $_ -DuringCopy "$replicated; $updates`n\include writes.sql"
        Compare-Object $schema (Get-Schema) -CaseSensitive | Should -BeNullOrEmpty
        Invoke-Sql 'TABLE totals' | Should -Be ($orders + 1)
        Invoke-Sql 'TABLE outdated', 'SHOW max_connections' | Should -Be 1, 123
        Invoke-Sql 'TABLE counted', 'TABLE orphans', "SELECT id FROM articles WHERE words @@ to_tsquery('english', 'added')",
            'SELECT conname FROM pg_constraint WHERE NOT convalidated' | Should -Be 1, '7|7|7', 1, orphans_unchecked_fkey
        Invoke-Sql '\connect port=6432', '\echo :SERVER_VERSION_NUM' | Should -Be (Invoke-Sql 'SHOW server_version_num')
    }

    It 'names everything that it cannot copy' {
        # The later tests do not need this database, and are quicker without it.
        Invoke-Sql (Invoke-Sql "SELECT format('DROP DATABASE %I', datname) FROM pg_database WHERE datname LIKE 'a=b%'")
        Invoke-Sql 'CREATE DATABASE closed ALLOW_CONNECTIONS false', "SELECT pg_create_physical_replication_slot('standby')",
            'SET allow_in_place_tablespaces = on',
            "CREATE TABLESPACE fast LOCATION ''", 'ALTER TABLE orders ENABLE ALWAYS TRIGGER audit',
            "CREATE UNLOGGED TABLE big AS SELECT repeat('x', 1000) FROM generate_series(1, 20000)",
            "ALTER SYSTEM SET bonjour_name = 'db'", 'CREATE SCHEMA vmproxy_cutover', "BEGIN; PREPARE TRANSACTION 'open'"
        try { $message = ({ Switch-Postgresql 2.0 } | Should -Throw -PassThru).Exception.Message }
        finally {
            Invoke-Sql "ROLLBACK PREPARED 'open'", 'DROP DATABASE closed', "SELECT pg_drop_replication_slot('standby')",
                'DROP TABLESPACE fast', 'ALTER TABLE orders ENABLE TRIGGER audit', 'DROP TABLE big',
                'ALTER SYSTEM RESET bonjour_name', 'DROP SCHEMA vmproxy_cutover'
        }
        "prepared transaction 'open'", 'replication slot standby', 'database "closed"', 'tablespace fast',
            'trigger audit on public.orders', 'public.big (unlogged)', 'setting bonjour_name', 'schema vmproxy_cutover' |
            ForEach-Object { $message | Should -BeLike "*Cannot copy*$_*" }
    }

    Context 'with a copy that waits' {
        BeforeAll { $null = Switch-AppVersion postgresql 2.0 -Node $demo.VmNodes -CopyOnly -ErrorAction Stop 3>$null }

        # The final copy makes the same call. Here its error undoes the change, so one copy serves all cases.
        It 'notices <Name>' -ForEach @(
            @{ Name = 'ALTER TABLE lists_pkey'; Do = 'ALTER TABLE lists DROP CONSTRAINT lists_pkey; DELETE FROM lists' }
            @{ Name = 'DROP TABLE public.twins'; Do = 'DROP TABLE twins' }
            @{ Name = 'object owners'; Do = 'REASSIGN OWNED BY shop TO readers' }
        ) {
            { Invoke-Sql 'BEGIN', $Do, 'CALL vmproxy_cutover.assert_replicable()' } |
                Should -Throw "*Changed during the copy: $Name*"
        }
    }

    It 'aborts and cleans up after a change during the copy: <Name>' -ForEach @(
        @{
            Name = 'CREATE TABLE AS public.late'
            Do   = 'CREATE TABLE late AS SELECT 1 AS n; UPDATE late SET n = 2; REASSIGN OWNED BY shop TO readers; ' +
                'ALTER TABLE lists DROP CONSTRAINT lists_pkey; DELETE FROM lists; DROP TABLE twins'
        }
        @{ Name = 'database late, role late'; Do = 'CREATE ROLE late; CREATE DATABASE late' }
        @{ Name = 'template database template1'; Do = '\connect template1 \\ UPDATE seeded SET id = 2' }
    ) {
        { Switch-Postgresql 2.0 -DuringCopy $Do } | Should -Throw "*Changed during the copy: $Name*"
        Wait-Cleanup
        Invoke-Sql "SELECT relname FROM pg_class WHERE relreplident = 'f'" | Should -Be captured
        $null = Invoke-Sql 'DROP DATABASE IF EXISTS late'
    }

    It 'aborts if the copy differs from the source' {
        Invoke-Sql "CREATE FUNCTION unstable() RETURNS float8 IMMUTABLE LANGUAGE sql AS 'SELECT random()'",
            'CREATE TABLE drifting (n float8 GENERATED ALWAYS AS (unstable()) STORED)', 'INSERT INTO drifting DEFAULT VALUES'
        try { { Switch-Postgresql 2.0 } | Should -Throw '*The copy differs from the source in public.drifting*' }
        finally { Invoke-Sql 'DROP TABLE drifting' }
    }

    It 'aborts if a transaction is prepared during the copy' {
        { Switch-Postgresql 2.0 -DuringCopy "BEGIN; INSERT INTO registers VALUES ('late', 1); PREPARE TRANSACTION 'late'" } |
            Should -Throw "*Prepared transaction 'late' is open*"
        Invoke-Sql "COMMIT PREPARED 'late'"
    }

    Context 'after a switch with blocked DDL and open sessions' {
        BeforeAll {
            # This session has a temporary table and a transaction at the fence.
            # The server starts it, so that it outlives the hook.
            $session = "psql -h /tmp/postgresql -c 'CREATE TEMP TABLE t (i int)' -c 'BEGIN' -c 'SELECT pg_sleep(600)' shop " +
                '>/dev/null 2>&1 &'
            $sleeping = "SELECT count(*) FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600)'"
            Invoke-Sql "COPY (SELECT) TO PROGRAM `$`$cat >/dev/null; $session`$`$"
            Wait-Condition -Demo $demo -What 'the session is open' -Condition { (Invoke-Sql $sleeping) -eq 1 }
            Wait-Cleanup
            $path = "SELECT set_config('search_path', 'my-app;create/**/role/**/planted, ""A,b"",public', false)"
            $null = Invoke-Sql 'CREATE ROLE listed', $path, 'ALTER ROLE listed IN DATABASE shop SET search_path FROM CURRENT'
            $null = Set-AppSetting postgresql POSTGRES_BLOCK_DDL yes -Node $demo.VmNodes
            Switch-Postgresql 2.0 -DuringCopy "\include blocked.sql`n\include abandoned.sql"
            $null = Set-AppSetting postgresql POSTGRES_BLOCK_DDL no -Node $demo.VmNodes
        }

        It 'no longer blocks DDL' {
            Invoke-Sql 'CREATE INDEX CONCURRENTLY blocked ON articles (body)'
            Wait-Cleanup
        }

        It 'has read a role''s search path as a list of names, not as SQL' {
            Invoke-Sql "SELECT setconfig[1] FROM pg_db_role_setting WHERE setrole = 'listed'::regrole" |
                Should -BeExactly 'search_path="my-app;create/**/role/**/planted", "A,b", public'
        }

        It 'has ended a statement that outlived its client and held a lock' {
            Invoke-Sql 'SELECT key FROM registers' | Should -Be late
        }

        It 'has ended the open sessions' { Invoke-GuestSql 1.0 $sleeping | Should -Be 0 }

        It 'acknowledges no write in the stale version after <_>' -ForEach 'the switch', 'a restart' {
            if ($_ -eq 'a restart') { Restart-Postgresql 1.0 }
            $insert = "INSERT INTO lists (key, value) VALUES ('stale', 1)"
            foreach ($route in '/tmp/postgresql', '127.0.0.1') {
                { Invoke-GuestSql 1.0 $insert -Route $route } | Should -Throw '*read-only transaction*'
            }
            $waiting = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
            $script = "psql -h /tmp/postgresql -qc `"BEGIN READ WRITE; $insert; COMMIT`" shop 2>/dev/null & " +
                "until psql -h /tmp/postgresql -Atc `"$waiting`" | grep -q t; do sleep 0.1; done; wait `$!; echo `$?"
            Invoke-VmGuest postgresql 1.0 -Node $demo.VmNodes -Command sh, -c, $script -TimeoutSec 60 | Should -Be 2
        }

        It 'keeps the data and roles if the way back <Name>' -ForEach @(
            @{ Name = 'fails in the pause'; Do = 'SELECT 1 / 0'; Reason = '*division by zero*' }
            @{ Name = 'fails after the final copy'; Do = 'SELECT'; Reason = '*told to fail*' }
            @{ Name = 'crashes'; Do = '\! kill -KILL $(head -n 1 $VM_STATE/data/postmaster.pid)'; Reason = '*' }
        ) {
            $contents = { Invoke-VmGuest postgresql 1.0 -Node $demo.VmNodes -Command pg_dumpall, -h, /tmp/postgresql }
            $before = (& $contents) -notmatch 'restrict '
            Invoke-Sql "INSERT INTO lists (key, value) VALUES ('newer', 1)", 'CREATE ROLE newer IN ROLE readers',
                "ALTER ROLE shop CONNECTION LIMIT 99", 'ALTER ROLE readers RENAME TO renamed'
            $null = Set-AppSetting postgresql TEST_VERIFY_FAILS yes -Node $demo.VmNodes
            try {
                { Switch-Postgresql 1.0 -DuringCopy $Do } | Should -Throw $Reason
                $copies = "SELECT datname FROM pg_database WHERE datname ~ '^vmproxy' UNION SELECT rolname FROM pg_roles " +
                    "WHERE rolname ~ '^(vmproxy|newer|renamed)'"
                Wait-Condition -Demo $demo -What 'the copy is undone' -Condition { -not (Invoke-GuestSql 1.0 $copies) }
                Compare-Object $before ((& $contents) -notmatch 'restrict ') -CaseSensitive | Should -BeNullOrEmpty
            }
            finally {
                $null = Set-AppSetting postgresql TEST_VERIFY_FAILS no -Node $demo.VmNodes
                Invoke-Sql 'DROP ROLE newer', 'ALTER ROLE renamed RENAME TO readers'
            }
        }

        It 'finds a definition that the target rejects with -WhatIf' {
            # Without micromamba both releases run PostgreSQL 15, so the definition needs a file that only one guest has.
            $hasUuid7 = [int](Invoke-Sql 'SHOW server_version_num') -ge 180000
            if ($hasUuid7) { Invoke-Sql 'CREATE TABLE modern (id uuid DEFAULT uuidv7())' }
            else {
                $copy = 'cp $POSTGRES_BIN/../lib/tcn.so /tmp/modern.so'
                Invoke-VmGuest postgresql 2.0 -Node $demo.VmNodes -Command sh, -c, $copy
                Invoke-Sql "CREATE FUNCTION modern() RETURNS trigger LANGUAGE c AS '/tmp/modern', 'triggered_change_notification'"
            }
            try {
                { Undo-AppUpgrade postgresql 2.0 -Node $demo.VmNodes -WhatIf -ErrorAction Stop } |
                    Should -Throw "*1.0 rejects a definition in database shop*$($hasUuid7 ? 'uuidv7' : 'modern')*public.modern*"
            }
            finally { Invoke-Sql 'DROP TABLE IF EXISTS modern', 'DROP FUNCTION IF EXISTS modern' }
            Invoke-GuestSql 1.0 "SELECT datname FROM pg_database WHERE datname ~ '^vmproxy'" | Should -BeNullOrEmpty
        }

        It 'rolls back after the superuser''s password has changed' {
            Wait-Cleanup
            Invoke-Sql "ALTER ROLE postgres PASSWORD 'changed'"
            $previous, $demo.Driver.Password = $demo.Driver.Password, 'changed'
            Set-AppSetting postgresql POSTGRES_PASSWORD 'changed' -Node $demo.VmNodes
            { Switch-Postgresql 1.0 } | Should -Throw '*Cannot connect to version 1.0*POSTGRES_PREVIOUS_PASSWORD*'
            Set-AppSetting postgresql POSTGRES_PREVIOUS_PASSWORD $previous -Node $demo.VmNodes
            Switch-Postgresql 1.0
            Assert-PostgresqlData -Demo $demo
        }

        It 'takes writes again in the older version' {
            Invoke-GuestSql 1.0 "WITH d AS (DELETE FROM lists RETURNING key) SELECT DISTINCT key FROM d" | Should -Be newer
        }
    }
}

Describe "The postgresql recipe's teardown" -Tag DataSafety {
    It 'fails no statement of a new session' {
        $programs = @(Convert-Path '/usr/lib/postgresql/*/bin')[0]
        $teardown = "$PSScriptRoot/../../../module/recipes/postgresql/sql/teardown-database.sql"

        & "$PSScriptRoot/drop-publication.sh" $programs $teardown 20 | Should -Be '500 publications, no error'
    }
}
