# Each seed plants one difference in a table of its own, in the copy, while pgbench writes to all those tables. Up to forty seeds
# share five switches. VM_SEED is the first seed, and VM_SEED_COUNT the number of seeds and of comparisons without a planting.

BeforeDiscovery {
    $first, $count = [int]($env:VM_SEED ?? 1), [int]($env:VM_SEED_COUNT ?? 16)
    $batches = $first..($first + $count - 1) | ForEach-Object {
        $random = [Random]::new($_)
        @{
            Seed = $_; Size = ('small', 'large')[$_ % 2]; Direction = ('forward', 'back')[($_ -shr 1) % 2]
            Kind = ('changed row', 'missing row', 'extra row', 'missing index entry')[($_ -shr 2) % 4]
            HasKey = $random.Next(3) -gt 0; Row = $random.Next(11, 50); Column = $random.Next(100); IsLate = $random.Next(2) -eq 0
        }
    } | Group-Object { [int][math]::Floor(($_.Seed - 1) / 40) } | ForEach-Object { @{ Batch = [int]$_.Name; Cases = $_.Group } }
}

Describe 'The verifier of the postgresql recipe' -Tag DataSafety {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
        . (Join-Path $files 'Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-CutoverFleet -Demo $demo
        $on = @{ Application = 'postgresql'; Node = $demo.VmNodes; WarningAction = 'Ignore' }
        # A large table is one that the pause cannot copy again.
        $null = Set-AppSetting @on -Name POSTGRES_PAUSE_COPY_MB -Value 1
        Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0)
        $plant = @{ 'plant.sh' = Get-Content "$files/plant.sh" }
        $release = New-PostgresqlRelease 2.0 -Files $plant -With @{ PauseHook = '/bin/bash', 'plant.sh' }
        Publish-StandbyRelease -Demo $demo -Release $release
        Invoke-Sql 'CREATE DATABASE shop' -Database postgres
        Invoke-Sql "\include '$files/busy.sql'"
        Set-Content "$TestDrive/load.sql" '\set pick random(0, 100000)', 'CALL write(:pick)'
        Start-PostgresqlStandbysLoad -Demo $demo -Option "--file=$TestDrive/load.sql", '--rate=100'

        # Each is the smallest change of its type. Some leave the value equal to the old one.
        $changes = 'n = n + 1', 'wide = wide # (1::int8 << 40)', "body = body || ' '", 'body = NULL', 'price = round(price, 3)',
            "at = at + '1 microsecond'", 'flag = NOT flag', "raw = raw || '\x00'", "tags = tags || ''::text", 'ratio = -ratio'

        function Get-Table($Case) {
            $name, $rows = "t$($Case.Seed)", ($Case.Size -eq 'large' ? 6000 : 60)
            "CREATE TABLE $name AS SELECT id, 0 AS n, id::int8 AS wide, repeat(md5(id::text), 4) AS body, 1.50 AS price,
                now() AS at, true AS flag, '\x01'::bytea AS raw, '{a}'::text[] AS tags, 0::float8 AS ratio
            FROM generate_series(1, $rows) id"
            "ALTER TABLE $name ALTER id SET NOT NULL, ADD $($Case.HasKey ? 'PRIMARY KEY' : 'UNIQUE') (id)"
            "CREATE INDEX ${name}_wide ON $name USING $($Case.Column % 3 ? 'btree' : 'hash') (wide)"
            "INSERT INTO seeds VALUES ('$name')"
        }

        function Get-Planting($Case) {
            $name, $row = "t$($Case.Seed)", $Case.Row
            $ready = "UPDATE pg_index SET indisready = {0} WHERE indexrelid = '${name}_wide'::regclass;"
            switch ($Case.Kind) {
                'changed row' { "UPDATE $name SET $($changes[$Case.Column % $changes.Count]) WHERE id = $row;" }
                'missing row' { "DELETE FROM $name WHERE id = $row;" }
                'extra row' { "INSERT INTO $name (id) VALUES (99999);" }
                default {
                    $ready -f 'false'
                    "WITH d AS (DELETE FROM $name WHERE id = $row RETURNING *) INSERT INTO $name TABLE d;"
                    $ready -f 'true'
                }
            }
        }

        # What a client reads from the rows that the load leaves alone, also through the index.
        function Read-Case($Cases) {
            $sql = $Cases | ForEach-Object {
                "SELECT md5(string_agg(t::text, '' ORDER BY id)), (SELECT id FROM t$($_.Seed) WHERE wide = $($_.Row))
                FROM t$($_.Seed) t WHERE id > 10"
            }
            Invoke-Sql (@('SET enable_seqscan = off') + $sql)
        }

        function Invoke-Stale([string[]] $Sql) {
            $null = Invoke-GuestSql 1.0 (@('SET default_transaction_read_only = off', 'SET synchronous_commit = off') + $Sql)
        }

        # Returns the objects that the switch has reported.
        function Invoke-Switch([version] $Version, [string[]] $InPause = 'SELECT') {
            $null = Set-AppSetting @on -Name TEST_TARGET_SQL -Value ($InPause -join "`n")
            $null = Switch-AppVersion @on -Version $Version -MaxPause 0:03:00 -ErrorAction SilentlyContinue
            $cutover = (Get-AppTraffic @on).Cutover
            $cutover.To | Should -Be $Version
            @{
                State = "$($cutover.State)"; Reason = $cutover.Reason; Last = $cutover.Verification | Select-Object -Last 1
                Reported = @($cutover.Verification | ForEach-Object { $_.Repaired; $_.Differences })
            }
        }

        function Wait-Ready {
            Wait-Condition -Demo $demo -What 'a rollback is ready' -Condition { (Get-AppTraffic @on).RollbackReady }
        }
    }

    AfterAll {
        if ($demo.Driver['Load']) { $demo.Driver.Load.StandardInput.Close() }
        Close-Demo -Demo $demo
    }

    Context 'from seed <Cases[0].Seed>' -ForEach $batches {
        BeforeAll {
            Wait-Cleanup
            $old = Invoke-Sql 'DELETE FROM seeds RETURNING name'
            if ($old) { Invoke-Sql "DROP TABLE $($old -join ',')" }
            Invoke-Sql @($Cases | ForEach-Object { Get-Table $_ })
            $expected, $outcomes = (Read-Case $Cases), @{}
            $methods = $Batch % 2 ? 'physical', 'logical' : 'logical', 'physical'
            function Select-Planting([string] $Group, [scriptblock] $When = { $true }) {
                'SELECT;'
                $Cases | Where-Object { "$($_.Direction) $($_.Size)" -eq $Group } | Where-Object $When |
                    ForEach-Object { Get-Planting $_ }
            }
            function Complete-Step([string] $Group, [hashtable] $Outcome) {
                $outcomes[$Group] = $Outcome + @{ Data = Read-Case $Cases }
            }

            $null = Set-AppSetting @on -Name POSTGRES_COPY_METHOD -Value logical
            Complete-Step 'forward large' (Invoke-Switch 2.0 (Select-Planting 'forward large'))
            if ($outcomes['forward large'].State -eq 'Committed') { $null = Invoke-Switch 1.0 }
            $null = Set-AppSetting @on -Name POSTGRES_COPY_METHOD -Value $methods[1]
            Complete-Step 'forward small' (Invoke-Switch 2.0 (Select-Planting 'forward small'))
            # The background pass may find these first. The rollback then copies everything.
            Wait-Ready
            Invoke-Stale (Select-Planting 'back small' { -not $_.IsLate })
            Complete-Step 'back small' (Invoke-Switch 1.0 (Select-Planting 'back small' { $_.IsLate }))
            $null = Set-AppSetting @on -Name POSTGRES_COPY_METHOD -Value $methods[0]
            Complete-Step 'none' (Invoke-Switch 2.0)
            Wait-Ready
            Invoke-Stale (Select-Planting 'back large')
            Complete-Step 'back large' (Invoke-Switch 1.0)
        }

        It 'repairs or stops at the <Kind> in a <Size> table, <Direction>, with seed <Seed>' -ForEach $Cases {
            $outcome = $outcomes["$Direction $Size"]
            $outcome.Reported -match "public\.t$Seed(_wide)? of database shop|^all data, after a difference" |
                Should -Not -BeNullOrEmpty -Because $outcome.Reason
            $outcome.Data | Should -Be $expected
            if ("$Direction $Size" -ne 'forward large') { $outcome.State | Should -Be Committed -Because $outcome.Reason }
        }

        It 'reports no table that had no planting' {
            foreach ($group in $outcomes.Keys) {
                $planted = $Cases | Where-Object { "$($_.Direction) $($_.Size)" -eq $group } | ForEach-Object Seed
                $outcomes[$group].Reported -notmatch "public\.t($($planted -join '|'))(_wide)? " | Should -BeNullOrEmpty
            }
            $outcomes['none'].Last.Phase, $outcomes['none'].Last.Coverage | Should -Be final, 1
            $outcomes['none'].Last.Items | Should -BeGreaterThan 100000
        }
    }

    Context 'while the older version follows' {
        BeforeAll {
            Wait-Cleanup
            Invoke-Sql "DROP TABLE $((Invoke-Sql 'DELETE FROM seeds RETURNING name') -join ',')"
            (Invoke-Switch 2.0).State | Should -Be Committed
            Wait-Ready
        }

        It 'raises no false alarm under writes' {
            foreach ($run in 1..[int]($env:VM_SEED_COUNT ?? 3)) {
                $result = Compare-AppVersion @on -Data -ErrorAction Stop
                $result.Coverage, $result.Differences.Count, $result.Repaired.Count |
                    Should -Be 1, 0, 0 -Because "$($result.NotCompared)"
            }
        }

        It 'finds a difference in a busy table, and is then not ready for a rollback' {
            Invoke-Stale 'DELETE FROM ledger WHERE ctid = (SELECT min(ctid) FROM ledger)'
            $null = Compare-AppVersion @on -Data -ErrorAction SilentlyContinue
            $traffic = Get-AppTraffic @on
            $traffic.RollbackReady | Should -BeFalse
            $traffic.RollbackWarning | Should -BeLike '*public.ledger of database shop*'
        }

        It 'has kept every acknowledged write' {
            $demo.Driver.Load.StandardInput.Close()
            $acknowledged, $unknown = [int[]](-split $demo.Driver.Load.StandardOutput.ReadToEnd())
            $stored, $counted = [int[]](Invoke-Sql 'SELECT count(*) FROM ledger', 'TABLE hot')
            $acknowledged | Should -BeGreaterThan 0
            $stored | Should -Be $counted
            $stored - $acknowledged | Should -BeIn (0..$unknown)
        }
    }
}
