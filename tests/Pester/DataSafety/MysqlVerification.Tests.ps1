# One server, from its import to its export. A difference between the versions is repaired or stops the switch, and writes alone
# raise no alarm. The tests continue each other. The demo's steps check the data and the settings, and resume the clients.
# VM_SEED is the first seed, and VM_SEED_COUNT the number of seeds. Up to 25 share a switch, each with a table of its own.

BeforeDiscovery {
    $noMysql = -not (Get-Command micromamba -ErrorAction Ignore)
    $first, $count = [int]($env:VM_SEED ?? 1), [int]($env:VM_SEED_COUNT ?? 5)
    # The first batch runs last, because its Undo-AppUpgrade stops 2.0.
    $batches = $first..($first + $count - 1) | Group-Object { [math]::Floor(($_ - 1) / 25) } |
        Sort-Object { [int]$_.Name } -Descending | ForEach-Object {
            $number = [int]$_.Name
            @{
                Seeds = [int[]]$_.Group; To = $number % 2 ? '2.0' : '1.0'; IsUndo = $number -eq 0
                Moment = $number -band 2 ? 'after the pre-copy' : 'before the switch'
                Fault = $number -band 4 ? 'a skipped transaction' : 'a write to the target'
            }
        }
}

Describe 'The mysql recipe and its verifier on one node' -Tag DataSafety -Skip:$noMysql {
    BeforeAll {
        . "$PSScriptRoot/../Recipes/MysqlFleet.ps1"
        . "$PSScriptRoot/MysqlPlantings.ps1"
        $demo = New-MysqlDemo
        $unit = Start-MysqlHostFleet
        $on = @{ Application = 'mysql'; Node = $demo.VmNodes; ErrorAction = 'Stop' }
        Invoke-Sql $busySchema
        Invoke-Sql 'CREATE SCHEMA app; USE app; CREATE TABLE gone (n int); CREATE VIEW broken AS TABLE gone; DROP TABLE gone;
            CREATE TABLE places (rate float NOT NULL DEFAULT 1.2345678, p point NOT NULL SRID 0, SPATIAL KEY (p))'
        # Copies and raised counters define tables again, in another time zone and by default with innodb_strict_mode.
        $legacy = "ROW_FORMAT = COMPACT, $(1..12 | ForEach-Object { "ADD t$_ text," }) ADD since timestamp DEFAULT '2000-01-01'"
        Invoke-Sql "SET time_zone = '+08:00', innodb_strict_mode = OFF; ALTER TABLE busy.scratch $legacy;
            ALTER TABLE app.places $legacy, ADD at datetime DEFAULT NOW();
            ALTER TABLE app.places ALTER at DROP DEFAULT, ALTER rate SET DEFAULT 1.2345678"
        # A driver sends a migration as one batch, and the server then stores the semicolons.
        Invoke-Sql "USE app;`nDELIMITER //`nCREATE USER gone; CREATE EVENT e ON SCHEDULE AT '2037-01-01' DO DO 1;
            CREATE TRIGGER t AFTER UPDATE ON places FOR EACH ROW DO 1; GRANT ALL ON app.* TO gone;
            CREATE DEFINER = gone FUNCTION f() RETURNS int DETERMINISTIC RETURN 1;
            CREATE DEFINER = gone VIEW orphan AS SELECT f(); DROP USER gone//"
        $defaults = 'BEGIN; INSERT app.places (p, at) VALUES (POINT(1, 1), NULL); INSERT busy.parents () VALUES ();
            SELECT rate + 0e0 FROM app.places; SELECT rate + 0e0 FROM busy.parents WHERE name IS NULL; ROLLBACK'

        function Invoke-WithWriter([scriptblock] $Action) {
            $start = [Diagnostics.ProcessStartInfo]::new('sh', [string[]](
                    '-c', 'while :; do "$0" --no-defaults -uroot -h "$1" -e "CALL busy.run()" 2>/dev/null; sleep 0.2; done',
                    $demo.Driver.Client, $demo.Hosts[0].Address))
            $start.Environment['MYSQL_PWD'] = $demo.Driver.Password
            $writer = [Diagnostics.Process]::Start($start)
            try { & $Action }
            finally {
                $writer.Kill($true)
                $calls = Invoke-Sql "SELECT id FROM information_schema.processlist WHERE db = 'busy' AND user = 'root'"
                $calls | ForEach-Object { Invoke-Sql "KILL $_" }
            }
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'imports the server under load, and starts 8.4 beside it' {
        Start-Workload -Demo $demo -Endpoint (Get-CutoverEndpoint $demo) -IntervalMilliseconds 80
        Wait-Workload -Demo $demo
        $null = Import-HostService -Demo $demo -Unit $unit
        Suspend-Workload -Demo $demo
        $script:release = New-InjectingRelease
        Publish-StandbyRelease -Demo $demo -Release $release
    }

    It 'lists the open connections, and warns of a view that would stop a full rollback' {
        $plan = Get-SwitchPlan mysql 2.0 $demo.VmNodes
        $plan | Should -BeLike '*rollback*app.broken, app.orphan. Drop*'
        $plan | Should -Match 'will be closed:\s+\d from 10\.77\.\d+\.254 \(\w+, user \w+\)'
    }

    It 'refuses before the upgrade <Name>' -ForEach @(
        @{ Name = 'a removed statement'; Kind = 'PROCEDURE'; Text = '() SHOW SLAVE STATUS' }
        @{ Name = 'a reserved word'; Kind = 'TRIGGER'; Text = 'AFTER DELETE ON places FOR EACH ROW DO (SELECT 1 qualify)' }
        @{ Name = 'an event with either'; Kind = 'EVENT'; Text = 'ON SCHEDULE EVERY 1 DAY DISABLE DO FLUSH HOSTS' }
        @{ Name = 'prefix partitions'; Kind = 'TABLE'; Text = '(a char(9), b int, PRIMARY KEY (a(5), b)) PARTITION BY KEY ()' }
    ) {
        Invoke-Sql "USE app; CREATE $Kind outdated $Text"
        try { { Switch-AppVersion @on -Version 2.0 -WhatIf 3>$null 6>$null } | Should -Throw '*cannot par*: app.outdated.*' }
        finally { Invoke-Sql "DROP $Kind app.outdated" }
    }

    It 'upgrades under load, keeps FLOAT defaults, and says what it has compared' {
        Set-WorkloadStage -Demo $demo -Name forward -Switches 1
        $result = Invoke-WithWriter { Switch-Mysql 2.0 }
        $null = Complete-DemoSwitch -Demo $demo -Stage forward -Version 2.0
        Suspend-Workload -Demo $demo -Disconnect
        $result.Verification.Phase | Should -Be precopy, verify
        # Before the pause, the latest writes to tables without a key are in doubt.
        $result.Verification[0].Coverage | Should -BeGreaterOrEqual 0.999
        $result.Verification[1].Coverage | Should -Be 1
        $result.Verification[0].Objects | Should -Be 11
        $result.Verification.Differences + $result.Verification.Repaired | Should -BeNullOrEmpty
        Invoke-Sql $defaults | Should -Be '1.2345677614212036', '1.2345677614212036'
        Invoke-Sql 'DROP VIEW app.broken, app.orphan'
    }

    It 'raises no alarm in <Count> comparisons under load' -ForEach @{ Count = $count } {
        $writes = 'SELECT SUM(n) FROM busy.hot'
        $before = [int](Invoke-Sql $writes)
        $records = Invoke-WithWriter { 1..$Count | ForEach-Object { Compare-AppVersion @on -Data } }
        $records | Should -HaveCount $Count
        $records.Differences | Should -BeNullOrEmpty
        $records.Coverage | Should -BeGreaterOrEqual 0.999
        $records.Objects | Select-Object -Unique | Should -Be 11
        [int](Invoke-Sql $writes) | Should -BeGreaterThan ($before + $Count)
    }

    Context 'to <To>, with <Fault> <Moment>' -ForEach $batches {
        BeforeAll {
            $from = $To -eq '1.0' ? '2.0' : '1.0'
            if ((Get-AppTraffic @on).Active -ne $from) { $null = Switch-Mysql $from }
            $plantings = $Seeds | ForEach-Object { New-Planting $_ }
            $statements = "$($plantings.Plant)"
            Invoke-Sql "DROP SCHEMA IF EXISTS plant; CREATE SCHEMA plant; $($plantings.Create)"
            if ($IsUndo) {
                Invoke-Sql 'SET cte_max_recursion_depth = 99999; CREATE TABLE plant.large (i int KEY, b blob);
                    INSERT plant.large WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2800)
                    SELECT i, REPEAT(RANDOM_BYTES(1000), 10) FROM n'
                $statements += "UPDATE plant.large SET b = REVERSE(b) WHERE i = 1234;"
            }
            # The stale version has the tables, and they are known to be equal.
            if ($To -eq '2.0') { $null = Switch-AppVersion @on -Version 2.0 -CopyOnly -WarningAction Ignore }
            (Compare-AppVersion @on -Data).Coverage | Should -Be 1

            $onTarget, $onSource = Get-PlantingSql $statements -Skipped:($Fault -like '*skipped*')
            $read = "$($plantings.Read)" + ($IsUndo ? 'CHECKSUM TABLE plant.large' : '')
            $stop = '*differ between the versions: *plant.s*'
            if ($Moment -eq 'before the switch') {
                Invoke-GuestSql $To $onTarget
                if ($onSource) { Invoke-Sql $onSource }
            }
            else {
                $null = Set-AppSetting @on -Name TEST_TARGET_SQL -Value $onTarget
                if ($onSource) { $null = Set-AppSetting @on -Name TEST_SOURCE_SQL -Value $onSource }
                { Switch-Mysql $To } | Should -Throw $stop
                (Get-AppTraffic @on).Active | Should -Be $from
                $null = Remove-AppSetting @on -Name TEST_TARGET_SQL -Force
                if ($onSource) { $null = Remove-AppSetting @on -Name TEST_SOURCE_SQL -Force }
            }
            $expected = Invoke-Sql $read
            $result = if ($IsUndo) {
                Set-WorkloadStage -Demo $demo -Name back -Switches 1
                Undo-AppUpgrade @on -Version 2.0 -Force -MaxPause 0:01:00 -WarningAction Ignore
                $null = Complete-DemoSwitch -Demo $demo -Stage back -Version 1.0
                Suspend-Workload -Demo $demo
            }
            else {
                # A copy that waits is not replaced. The difference stops its switch, unless the follow hook has aborted it.
                try { Switch-Mysql $To }
                catch {
                    "$To $Moment $_" | Should -BeLike "2.0 before $stop"
                    Switch-Mysql $To
                }
            }
            $actual = Invoke-Sql $read
        }

        It 'repairs the planting of seed <_>' -ForEach $Seeds {
            $result.Verification.Repaired | Should -Contain "plant.s$_"
            $actual -like "$_`t*" | Should -BeExactly ($expected -like "$_`t*")
        }

        It 'serves the data of the source' {
            (Get-AppTraffic @on).Active | Should -Be $To
            $result.Verification.Repaired | Should -HaveCount ($Seeds.Count + $IsUndo)
            $actual | Should -BeExactly $expected
            Invoke-Sql $defaults | Should -Be '1.2345677614212036', '1.2345677614212036'
        }
    }

    Context 'after Undo-AppUpgrade' -Skip:($true -notin $batches.IsUndo) {
        It 'upgrades to the same release again' {
            Invoke-Sql 'DROP SCHEMA plant'
            $null = Invoke-DemoUpgrade -Demo $demo -Stage 'forward again' -Release $release
        }

        It 'reboots, exports 8.4, and serves without the daemon' {
            (Export-HostService -Demo $demo -Unit $unit).Handover | Should -Be export
        }

        It 'has kept every acknowledged write' {
            Assert-History -Report (Complete-Workload -Demo $demo)
        }
    }
}
