# Each seed plants one difference in a table of its own, in the copy, while pgbench writes to all those tables. Up to forty seeds
# share five switches. VM_SEED is the first seed, and VM_SEED_COUNT the number of seeds and of comparisons without a planting.

BeforeDiscovery {
    $first, $count = [int]($env:VM_SEED ?? 1), [int]($env:VM_SEED_COUNT ?? 20)
    $batches = $first..($first + $count - 1) | ForEach-Object {
        $random = [Random]::new($_)
        $size, $direction = ('small', 'large')[$_ % 2], ('forward', 'back')[($_ -shr 1) % 2]
        @{
            Seed = $_; Size = $size; Direction = $direction
            Kind = ('changed row', 'missing row', 'extra row', 'missing index entry', 'extra index entry')[($_ -shr 2) % 5]
            HasKey = $random.Next(3) -gt 0; Row = $random.Next(11, 50); Column = $random.Next(100)
            IsLate = $direction -eq 'forward' -or ($size -eq 'small' -and $random.Next(2) -eq 0)
        }
    } | Group-Object { [int][math]::Floor(($_.Seed - 1) / 40) } | ForEach-Object { @{ Batch = [int]$_.Name; Cases = $_.Group } }
}

Describe 'The verifier of the postgresql recipe' -Tag DataSafety {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
        . (Join-Path $files 'Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet
        $on = @{ Application = 'postgresql'; Node = $demo.VmNodes; WarningAction = 'Ignore' }
        # A large table is one that the pause cannot copy again.
        $null = Set-AppSetting @on -Name POSTGRES_PAUSE_COPY_MB -Value 1
        Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0)
        $plant = @{ 'plant.sh' = Get-Content "$files/plant.sh" }
        $hooks = @{ PauseHook = '/bin/bash', 'plant.sh'; ReverseHook = '/bin/bash', 'plant.sh', 'recipe/copy.sh' }
        $release = New-PostgresqlRelease 2.0 -Files $plant -With $hooks
        Publish-StandbyRelease -Demo $demo -Release $release
        Set-QuickLogin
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
            if ($Case.Kind -like 'extra i*') { "CREATE INDEX ${name}_part ON $name (flag) WHERE indexed(id, $($Case.Row))" }
            "INSERT INTO seeds VALUES ('$name')"
        }

        function Get-Planting($Case) {
            $name, $row = "t$($Case.Seed)", $Case.Row
            $ready = "UPDATE pg_index SET indisready = {1} WHERE indexrelid = '${name}_{0}'::regclass;"
            $again = "WITH d AS (DELETE FROM $name WHERE id = $row RETURNING *) INSERT INTO $name TABLE d;"
            switch ($Case.Kind) {
                'changed row' { "UPDATE $name SET $($changes[$Case.Column % $changes.Count]) WHERE id = $row;" }
                'missing row' { "DELETE FROM $name WHERE id = $row;" }
                'extra row' { "INSERT INTO $name (id) VALUES (99999);" }
                'missing index entry' { ($ready -f 'wide', 'false'), $again, ($ready -f 'wide', 'true') }
                'extra index entry' {
                    "SET test.indexes_all = on; $again RESET test.indexes_all;"
                    # The pause checks only the indexes whose catalog rows have changed.
                    if ($Case.IsLate) { $ready -f 'part', 'true' }
                }
            }
        }

        # What a client reads from the rows that the load leaves alone, also through the index.
        function Read-Case($Cases) {
            $sql = $Cases | ForEach-Object {
                "SELECT md5(string_agg(t::text, '' ORDER BY id)), (SELECT id FROM t$($_.Seed) WHERE wide = $($_.Row)),
                    (SELECT count(*) FROM t$($_.Seed) WHERE indexed(id, $($_.Row)))
                FROM t$($_.Seed) t WHERE id > 10"
            }
            Invoke-Sql (@('SET enable_seqscan = off') + $sql)
        }

        # Returns the objects that the switch has reported.
        function Invoke-Switch([version] $Version, [hashtable[]] $Planted = @()) {
            foreach ($isLate in $true, $false) {
                $sql = @('SELECT;') + @($Planted | Where-Object IsLate -EQ $isLate | ForEach-Object { Get-Planting $_ })
                $null = Set-AppSetting @on -Name ($isLate ? 'TEST_TARGET_SQL' : 'TEST_EARLY_SQL') -Value ($sql -join "`n")
            }
            $null = Switch-AppVersion @on -Version $Version -MaxPause 0:03:00 -ErrorAction SilentlyContinue
            $cutover = (Get-AppTraffic @on).Cutover
            $cutover.To | Should -Be $Version
            @{
                State = "$($cutover.State)"; Reason = $cutover.Reason; Last = $cutover.Verification | Select-Object -Last 1
                Reported = @($cutover.Verification | ForEach-Object { $_.Repaired; $_.Differences })
            }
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
            function Invoke-Step([string] $Group, [version] $Version) {
                $outcome = Invoke-Switch $Version @($Cases | Where-Object { "$($_.Direction) $($_.Size)" -eq $Group })
                $outcomes[$Group] = $outcome + @{ Data = Read-Case $Cases }
            }

            $null = Set-AppSetting @on -Name POSTGRES_COPY_METHOD -Value logical
            Invoke-Step 'forward large' 2.0
            if ($outcomes['forward large'].State -eq 'Committed') { $null = Invoke-Switch 1.0 }
            $null = Set-AppSetting @on -Name POSTGRES_COPY_METHOD -Value $methods[1]
            Invoke-Step 'forward small' 2.0
            Wait-RollbackReady
            Invoke-Step 'back small' 1.0
            $null = Set-AppSetting @on -Name POSTGRES_COPY_METHOD -Value $methods[0]
            Invoke-Step 'none' 2.0
            Wait-RollbackReady
            Invoke-Step 'back large' 1.0
        }

        It 'repairs or stops at the <Kind> in a <Size> table, <Direction>, with seed <Seed>' -ForEach $Cases {
            $outcome = $outcomes["$Direction $Size"]
            $outcome.Reported -match "public\.t$Seed(_wide|_part)? of database shop" |
                Should -Not -BeNullOrEmpty -Because $outcome.Reason
            if ("$Direction $Size $Kind" -like 'back large * row') { "$($outcome.Reported)" | Should -BeLike '*all data, after*' }
            $outcome.Data | Should -Be $expected
            if ("$Direction $Size" -ne 'forward large') { $outcome.State | Should -Be Committed -Because $outcome.Reason }
        }

        It 'reports no table that had no planting' {
            foreach ($group in $outcomes.Keys) {
                $planted = $Cases | Where-Object { "$($_.Direction) $($_.Size)" -eq $group } | ForEach-Object Seed
                $outcomes[$group].Reported -notmatch "public\.t($($planted -join '|'))(_wide|_part)? " | Should -BeNullOrEmpty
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
            Wait-RollbackReady
        }

        It 'raises no false alarm under writes' {
            foreach ($run in 1..[int]($env:VM_SEED_COUNT ?? 3)) {
                $result = Compare-AppVersion @on -Data -ErrorAction Stop
                $result.Coverage, $result.Differences.Count, $result.Repaired.Count |
                    Should -Be 1, 0, 0 -Because "$($result.NotCompared)"
            }
        }

        It 'finds a difference in a busy table, and is then not ready for a rollback' {
            Invoke-UnfencedSql 1.0 'DELETE FROM ledger WHERE ctid = (SELECT min(ctid) FROM ledger)'
            $null = Compare-AppVersion @on -Data -ErrorAction SilentlyContinue
            $traffic = Get-AppTraffic @on
            $traffic.RollbackReady | Should -BeFalse
            $traffic.RollbackWarning | Should -BeLike '*public.ledger of database shop*A rollback copies everything*'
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
