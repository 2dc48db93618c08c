# Rehearsals with the postgresql recipe leave the source and its clients alone, however they end.

Describe 'A rehearsal with the postgresql recipe' {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        . (Join-Path $PSScriptRoot '../Recipes/postgresql/Helpers.ps1')
        . (Join-Path $PSScriptRoot '../Recipes/Rehearsals.ps1')
        $demo = New-PostgresqlDemo
        $demo.Driver.Interval = 100
        Start-PostgresqlFleet
        Start-CutoverService -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0) -Megabytes 1
        Set-QuickLogin 1.0
        $null = Invoke-Sql "\include '$PSScriptRoot/../Recipes/postgresql/objects.sql'"
        $parameters = Initialize-CutoverRelease -Demo $demo -Version 2.0
        $copy = '/bin/bash', '-ec', '[ $VM_PHASE != final ] || eval "$BEFORE_FINAL"; exec recipe/copy.sh'
        $release = New-AppRelease @parameters -MigrateHook $copy
        $node = $demo.Hosts[0]
        $script:schema = Get-Schema

        function Set-BeforeFinal([string] $Command) {
            $null = Set-AppSetting postgresql BEFORE_FINAL $Command -Node $demo.VmNodes
        }

        # The schema includes publications, event triggers and replica identities.
        function Assert-CleanSource {
            Invoke-Sql 'TABLE pg_replication_slots', "SELECT to_regnamespace('vmproxy_cutover')" | Should -BeNullOrEmpty
            Compare-Object $schema (Get-Schema) -CaseSensitive | Should -BeNullOrEmpty
        }

        function Wait-Replication {
            Wait-ShadowPhase $node.Name FinalCopy
            Invoke-Sql 'SELECT count(*) FROM pg_replication_slots WHERE active' | Should -Be 2
        }

        function Start-Rehearsal {
            Start-InSession { Test-AppRelease $args[0] -Rehearse -Node $args[1] } -ArgumentList $release.Path, $node.Name
            Wait-Replication
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'gives checks a detached copy while clients write, and lets a statement run through the final copy' -Tag DataSafety {
        $statement = 'SELECT pg_sleep(600)'
        $running = "SELECT count(*) FROM pg_stat_activity WHERE query = '$statement' AND state = 'active'"
        Set-BeforeFinal ('PGPASSWORD=$POSTGRES_PASSWORD psql -h $VM_PREDECESSOR_ADDRESS -c "' + $statement + '" shop & ' +
            "until PGPASSWORD=`$POSTGRES_PASSWORD psql -At -h `$VM_PREDECESSOR_ADDRESS -c `"$running`" | grep -qx 1; do :; done")

        $result = Assert-Rehearsal $demo $release {
            $psql = 'psql', '-XAtq', '-h', '/tmp/postgresql', '-v', 'ON_ERROR_STOP=1', 'shop'
            Invoke-VmGuest postgresql $_.Version -Node $_.Node -Command $psql -InputLine @(
                "INSERT INTO lists (key, value) VALUES ('shadow', 1);"
                'SELECT count(*) FROM samples;', 'SELECT count(*) FROM pg_subscription;'
            ) | Should -Be 4096, 0
        }

        Invoke-Sql ($running -replace 'count\(\*\)', 'pg_terminate_backend(pid, 10000)') | Should -Be t
        $result.Note | Should -BeLike 'Copies * databases*'
        Invoke-Sql "SELECT value FROM lists WHERE key = 'shadow'" | Should -BeNullOrEmpty
        Assert-CleanSource
    }

    It 'fails if the copy differs from the source' -Tag DataSafety {
        # The later tests do not need this database, and are quicker without it.
        Invoke-Sql (Invoke-Sql "SELECT format('DROP DATABASE %I', datname) FROM pg_database WHERE datname LIKE 'a=b%'")
        $script:schema = Get-Schema
        Invoke-Sql 'CREATE FUNCTION unstable() RETURNS float8 IMMUTABLE RETURN random()',
            'CREATE TABLE drifting (n float8 GENERATED ALWAYS AS (unstable()) STORED)', 'INSERT INTO drifting DEFAULT VALUES'
        try { $result = Test-AppRelease $release.Path -Rehearse -Node $node.Name -ErrorAction SilentlyContinue }
        finally { Invoke-Sql 'DROP TABLE drifting', 'DROP FUNCTION unstable' }

        $result.Reason | Should -BeLike '*The copy differs from the source in public.drifting*'
        Assert-CleanSource
    }

    Context 'that is interrupted' -Tag Recipes {
        BeforeAll { Set-BeforeFinal 'until [ -e /tmp/continue ]; do sleep 0.1; done' }

        AfterAll { Set-BeforeFinal 'true' }

        It 'cleans up after Ctrl-C' {
            Invoke-UnderLoad $demo {
                (Start-Rehearsal).Stop()
                Wait-ShadowRemoval $node
            }
            Assert-CleanSource
        }

        It 'cleans up after its server is killed' {
            Invoke-UnderLoad $demo {
                $run = Start-Rehearsal
                $kill = 'touch /tmp/continue; kill -KILL $(head -n 1 $VM_STATE/data/postmaster.pid)'
                Invoke-VmGuest postgresql 2.0 -Node $node.Name -Command sh, -c, $kill -ErrorAction Ignore
                $run.Result().Output.Passed | Should -BeFalse
            }
            Get-ShadowLeftover $node | Should -BeNullOrEmpty
            Assert-CleanSource
        }

        It 'cleans up after its shell is killed' {
            $node | Export-Clixml "$TestDrive/node.xml"
            $script = "Import-Module '$((Get-Module VersionManager).ModuleBase)'; Import-Clixml '$TestDrive/node.xml' | " +
                "Connect-VmNode | Test-AppRelease '$($release.Path)' -Rehearse"
            $shell = [Diagnostics.Process]::Start([Environment]::ProcessPath, [string[]]('-NoProfile', '-Command', $script))
            try { Wait-Replication }
            finally { $shell.Kill() }

            Wait-ShadowRemoval $node
            Assert-CleanSource
        }

        It 'cleans up after the daemon is killed' {
            $run = Start-Rehearsal

            Invoke-VmTestbedCommand $node 'kill -KILL $(cat /run/vmproxy/vmproxy.pid)'
            $null = $demo.VmNodes | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')

            $run.Result().Output.Reason | Should -BeLike '*The daemon restarted*'
            Wait-ShadowRemoval $node
            Assert-CleanSource
        }
    }

    Context 'that is followed by an upgrade with -Keep' -Tag DataSafety {
        It 'loses nothing' {
            Invoke-Sql 'CREATE TABLE kept (n int PRIMARY KEY)', 'INSERT INTO kept VALUES (1), (2)'
            Invoke-UnderLoad $demo -Switches 1 {
                $null = $release | Invoke-AppUpgrade -Node $demo.VmNodes -MaxPause 0:00:50 -ObserveSec 0 -Keep 1 -ErrorAction Stop
            }
            (Get-AppTraffic postgresql -Node $demo.VmNodes).Active | Should -Be '2.0'
            Assert-PostgresqlData -Demo $demo
        }

        # A kept version has no reverse replication, so its rollback must notice that it is stale.
        It 'rolls back with the writes that the kept version missed' {
            (Get-AppVersion postgresql 1.0 -Node $demo.VmNodes).State | Should -Be Available
            Invoke-Sql 'DELETE FROM kept WHERE n = 1', 'INSERT INTO kept VALUES (3)'

            (Undo-AppUpgrade postgresql -Node $demo.VmNodes -MaxPause 0:03:00 -Force -ErrorAction Stop).To | Should -Be '1.0'

            Invoke-Sql 'SELECT n FROM kept ORDER BY n' | Should -Be 2, 3
        }
    }
}
