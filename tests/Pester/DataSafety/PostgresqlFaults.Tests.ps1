# Known bugs of the servers, functions that need a search path, and values that clients store. The tests build on each other.

Describe 'The postgresql recipe from 14.5' -Tag DataSafety {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
        . (Join-Path $files 'Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet
        $node = @{ Node = $demo.VmNodes; ErrorAction = 'Stop' }
        # Without micromamba, Debian's server has none of the bugs, and the results must be the same.
        $hasConda = [bool](Get-Command micromamba -ErrorAction Ignore)
        $older = $hasConda ? @{ POSTGRES_BIN = Install-CondaPackage 'postgresql=14.5' } : @{}
        Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0 @{} $older)
        $plugins = $hasConda ? @{ 'postgresql.conf' = 'output_plugin_libraries = pgoutput' } : @{}
        Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.0 $plugins -With @{ PauseHook = 'inject.sh' })
        Set-QuickLogin
        $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD physical @node
        Invoke-Sql 'CREATE DATABASE shop' -Database postgres
        Invoke-Sql "\include '$files/faults.sql'", "\include '$files/unqualified.sql'"

        # Uses up values in a way that replication does not carry.
        $waste = 'CALL waste(20000);'
        $stamp = 'INSERT INTO stamps DEFAULT VALUES;'

        function Assert-Ascending {
            Invoke-Sql $stamp, @'
SELECT bool_and(is_ascending) FROM (
    SELECT transaction > lag(transaction) OVER w AND object > lag(object) OVER w FROM stamps WINDOW w AS (ORDER BY id)
) pairs (is_ascending)
'@ | Should -Be t
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'names the objects that need a search path, and a plugin that the target does not allow' {
        $null = Invoke-Sql "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')"
        $message = ({ Test-PostgresqlSwitch 2.0 } | Should -Throw -PassThru).Exception.Message
        $null = Invoke-Sql "SELECT pg_drop_replication_slot('feed')",
            'ALTER FUNCTION words.plain SET search_path FROM CURRENT', 'ALTER FUNCTION words.literal SET search_path FROM CURRENT'

        'words.generated.plain', 'index words.by_rare', 'domain words.slug', 'ALTER FUNCTION words.plain(text) SET search_path',
            'short on words.checked' | ForEach-Object { $message | Should -BeLike "*$_*" }
        $message | Should -Not -BeLike '*harmless*'
        if ($hasConda) { $message | Should -BeLike '*feed has no consumer*cannot be created*output_plugin_libraries*' }
    }

    It 'names what would fail only in the pause or after the switch' {
        Invoke-Sql "\include '$files/surprises.sql'"
        $message = ({ Test-PostgresqlSwitch 2.0 } | Should -Throw -PassThru).Exception.Message
        Invoke-Sql 'DROP PUBLICATION capture', 'ALTER TABLE surprises.keyless DROP CONSTRAINT violated'
        $warnings = Test-PostgresqlSwitch 2.0

        $message | Should -BeLike '*violated on surprises.keyless rejects existing rows*'
        $message | Should -Not -BeLike '*harmless*'
        $warnings | Should -BeLike '*domain surprises.address is NOT VALID*'
        if ($hasConda) {
            $message | Should -BeLike '*reject updates and deletes in surprises.captured*'
            $warnings | Should -BeLike '*CREATEROLE no longer lets provisioner*'
        }
    }

    It 'rebuilds an ltree index, and hands out higher values, after a physical copy' {
        $harmless = 'INSERT INTO documents DEFAULT VALUES; SET test.fails = on;', '\set ON_ERROR_STOP off',
            'REINDEX INDEX CONCURRENTLY nightly;' -join "`n"
        Switch-Postgresql 2.0 -DuringCopy "$waste $stamp $harmless"
        Invoke-GuestSql 1.0 "SELECT to_regclass('nightly_ccnew')" | Should -Be nightly_ccnew
        Assert-Ascending
        Invoke-Sql 'SET enable_seqscan = off', "SELECT count(*) FROM pages WHERE path ~ (chr(220) || 'bersicht.*')::lquery" |
            Should -Be 250
    }

    It 'has restored a default without the settings of its database' {
        Invoke-Sql 'INSERT INTO tagged VALUES (2)', 'SELECT tags[1] IS NULL FROM tagged' | Should -Be t, t
    }

    It 'does not list a table that the pause has compared as left out' {
        $records = (Get-AppTraffic postgresql @node).Cutover.Verification
        $records.Phase | Should -Be precopy, final
        $records.NotCompared | Should -BeNullOrEmpty
    }

    It 'has rebuilt the indexes that had extra or wrong entries in the source' {
        (Get-AppTraffic postgresql @node).Cutover.Verification.Repaired | Sort-Object |
            Should -Be ('expression', 'partial', 'pkey' -replace '.+', 'index public.damaged_$0 of database shop')
        $search = 'SET enable_seqscan = off', 'SELECT count(*) FROM damaged WHERE id = 5'
        (Invoke-GuestSql 1.0 $search), (Invoke-Sql $search) | Should -Be 1, 0
    }

    It 'keeps the writes to a table with a dropped column, and hands out higher values, after a rollback' {
        $oid = Invoke-GuestSql 1.0 "SELECT oid FROM pg_database WHERE datname = 'shop'"
        Invoke-Sql "UPDATE events SET body = 'updated' WHERE n = 1", 'DELETE FROM events WHERE n BETWEEN 2 AND 11',
            "INSERT INTO words.generated VALUES (chr(233))"
        Wait-RollbackReady
        $null = Set-AppSetting postgresql TEST_SQL "$waste $stamp" @node

        $null = Undo-AppUpgrade postgresql 2.0 @node -Force -MaxPause 3m -WarningAction Ignore

        Invoke-Sql "SELECT count(*), count(*) FILTER (WHERE body = 'updated') FROM events", 'SELECT plain FROM words.generated',
            "SELECT oid FROM pg_database WHERE datname = 'shop'" | Should -Be '19990|1', e, $oid
        Assert-Ascending
    }

    It 'does not replicate back what is too large for the pause, and rolls back by a full copy' {
        Wait-Cleanup
        Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.1 -With @{ PauseHook = 'inject.sh' })
        $null = Set-AppSetting postgresql POSTGRES_PAUSE_COPY_MB 1 @node
        if ($hasConda) { Test-PostgresqlSwitch 2.1 | Should -BeLike '*rollback will copy everything*14.5*public.events*' }
        Switch-Postgresql 2.1
        Invoke-Sql 'DELETE FROM events WHERE n > 10000'
        Switch-Postgresql 1.0 -DuringCopy "$waste $stamp"
        Invoke-Sql 'SELECT count(*) FROM events' | Should -Be 9990
        Assert-Ascending
    }

    It 'names what a logical copy would change or could not load' {
        Wait-Cleanup
        $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD logical @node
        Invoke-Sql "CREATE TABLE audit AS SELECT 'events'::regclass::oid AS subject",
            'CREATE TABLE due (at timestamptz CONSTRAINT later CHECK (at >= now()))', 'INSERT INTO due VALUES (now())',
            'CREATE TABLE parent (n int NOT NULL)', 'CREATE TABLE child () INHERITS (parent)',
            'ALTER TABLE child ALTER n DROP NOT NULL'
        $message = ({ Test-PostgresqlSwitch 2.1 } | Should -Throw -PassThru).Exception.Message
        'OIDs that are stored in public.audit.subject', 'later on public.due rejects existing rows', 'public.child.n' |
            ForEach-Object { $message | Should -BeLike "*$_*" }

        Invoke-Sql 'DROP TABLE due, parent, child', 'DELETE FROM audit', 'ALTER EXTENSION ltree ADD TABLE audit'
        { Test-PostgresqlSwitch 2.1 } | Should -Throw '*extension ltree*public.audit does not exist*'
        Invoke-Sql 'ALTER EXTENSION ltree DROP TABLE audit'
    }

    It 'hands out higher values after a logical copy, and refuses a rollback that lowers stored WAL positions' {
        Invoke-Sql 'CREATE TABLE history (n int, obsolete int)', 'ALTER TABLE history DROP obsolete'
        Invoke-Sql 'CREATE TABLE positions (position pg_lsn DEFAULT pg_current_wal_lsn())',
            'INSERT INTO positions DEFAULT VALUES', 'CALL waste(100000)', $stamp
        Test-PostgresqlSwitch 2.1 | Should -BeLike '*Going back will be refused*public.positions."position"*wal_positions*'
        Switch-Postgresql 2.1 -DuringCopy "$waste $stamp"
        Assert-Ascending
        Invoke-Sql 'SELECT pg_current_wal_lsn() > position FROM positions' | Should -Be t
        # Only the older server has the dropped column, so a migration must not start to replicate this table.
        Invoke-Sql 'ALTER TABLE history ADD m int'
        Invoke-Sql "SELECT tablename FROM pg_publication_tables WHERE tablename IN ('history', 'stamps') ORDER BY 1" |
            Should -Be ($hasConda ? 'stamps' : ('history', 'stamps'))

        { Test-PostgresqlSwitch 1.0 } | Should -Throw '*WAL positions would go backwards*public.positions."position"*'
        $null = Set-AppSetting postgresql POSTGRES_ACCEPT_CHANGES wal_positions @node
        Switch-Postgresql 1.0
        Assert-Ascending
    }
}
