# After a switch and after a restart, forward and back, clients read what they read from a server that was never switched.
# VM_SEED is the first seed, and VM_SEED_COUNT the number of seeds. Up to a hundred share the switches; see Seeds.ps1.
# With VM_COPY_METHOD=physical, the upgrade uses pg_upgrade and the rollback reverse replication. Otherwise both dump and restore.
# VM_OLDER_POSTGRESQL and VM_NEWER_POSTGRESQL choose versions from conda-forge, such as 12 or 15.1.

BeforeDiscovery {
    $first = [int]($env:VM_SEED ?? 1)
    $batches = $first..($first + [int]($env:VM_SEED_COUNT ?? 10) - 1) | Group-Object { [math]::Floor(($_ - 1) / 100) } |
        ForEach-Object { @{ Seeds = [int[]]$_.Group } }
}

Describe 'The postgresql recipe against an unswitched server' -Tag DataSafety {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
        . (Join-Path $files 'Helpers.ps1')
        . (Join-Path $files 'Seeds.ps1')
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet
        $method = $env:VM_COPY_METHOD ?? 'logical'
        $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD $method -Node $demo.VmNodes
        $null = Set-AppSetting postgresql POSTGRES_REVERSE_REPLICATION ($method -eq 'physical' ? 'yes' : 'no') -Node $demo.VmNodes
        $null = Set-AppSetting reference POSTGRES_PASSWORD $demo.Driver.Password -Node $demo.VmNodes
        $null = New-PostgresqlRelease 1.0 @{} @{ POSTGRES_PORT = '5433' } @{ Application = 'reference'; Port = 'tcp/5433' } |
            Publish-AppVersion -Node $demo.VmNodes
        Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0)
        Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.0 -With @{ PauseHook = 'inject.sh' })
        $null = $demo.VmNodes | Wait-AppUpgrade reference 1.0 -ErrorAction Stop
        Set-QuickLogin
        $null = Set-AppSetting postgresql TEST_DATABASE postgres -Node $demo.VmNodes -WarningAction Ignore
        $switched, $reference = 5432, 5433
        # Old builds from conda-forge lack it.
        $icu = "SELECT bool_or(collname = 'und-x-icu') FROM pg_collation"
        $hasIcu = 'f' -notin ('1.0', '2.0' | ForEach-Object { Invoke-GuestSql $_ $icu -Database postgres })

        function Invoke-Script([int] $Port, [string[]] $Lines) {
            Set-Content "$TestDrive/script.sql" $Lines
            $arguments = '-XAtq', '--set=ON_ERROR_STOP=1', "--set=has_icu=$hasIcu", "--port=$Port", "--file=$TestDrive/script.sql"
            Invoke-PostgresqlClient -Demo $demo -Database postgres -Program psql -ArgumentList $arguments
        }

        # Returns the lines that each seed's owner reads.
        function Read-Seed([int] $Port, [int[]] $Seeds) {
            $lines = @{}
            $settings = @($seedSettings.Keys) + $persistenceSettings.Keys + 'default_transaction_read_only' -ne 'TimeZone'
            $script = @("\set settings $($settings -join ',')") + (Get-OwnerSql $Seeds "\include '$files/seed-read.sql'")
            foreach ($line in Invoke-Script $Port $script) {
                if ($line -match '^seed (\d+)$') { $seed = [int]$Matches[1] }
                else { $lines[$seed] += @($line) }
            }
            $lines
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'runs the requested versions' {
        Invoke-GuestSql 1.0 'SHOW server_version' -Database postgres | Should -Match "^$env:VM_OLDER_POSTGRESQL\b"
        Invoke-GuestSql 2.0 'SHOW server_version' -Database postgres | Should -Match "^$env:VM_NEWER_POSTGRESQL\b"
    }

    Context 'from seed <Seeds[0]>' -ForEach $batches {
        BeforeAll {
            $readings = [ordered]@{}
            $read = { $readings[$args[0]] = (Read-Seed $reference $Seeds), (Read-Seed $switched $Seeds) }
            $setup = Get-SetupSql $Seeds
            Wait-Cleanup
            $null = $switched, $reference | ForEach-Object { Invoke-Script $_ $setup }
            $round, $repaired = 0, @()
            foreach ($version in '2.0', '1.0') {
                $during, $after = 1, 2 | ForEach-Object { , (Get-OwnerSql $Seeds "CALL write$(($round++))();") }
                $null = Invoke-Script $reference $during
                Switch-Postgresql $version -DuringCopy ($during -join "`n")
                $repaired += (Get-AppTraffic postgresql -Node $demo.VmNodes 3>$null).Cutover.Verification.Repaired
                & $read "after the switch to $version"
                $null = $switched, $reference | ForEach-Object { Invoke-Script $_ $after }
                Restart-Postgresql $version
                & $read "after writes to $version and its restart"
            }
        }

        # These tables are small, so a repair would hide a fault that stops the switch of a large one.
        It 'has needed no repair' { $repaired | Where-Object { $_ } | Should -BeNullOrEmpty }

        It 'reads the same with seed <_>' -ForEach $Seeds {
            $readings.Count | Should -Be 4
            foreach ($moment in $readings.Keys) {
                $expected, $actual = $readings[$moment][0][$_], $readings[$moment][1][$_]
                $expected.Count | Should -BeGreaterThan 30
                Compare-Object $expected $actual -CaseSensitive -SyncWindow 0 | Out-String |
                    Should -BeNullOrEmpty -Because $moment
            }
        }
    }
}
