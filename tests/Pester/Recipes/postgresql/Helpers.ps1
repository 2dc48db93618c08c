# Shared by the PostgreSQL recipe's tests. The functions use the caller's $demo.
$root = Convert-Path (Join-Path $PSScriptRoot '../../../..')
Import-Module (Join-Path $root 'scripts/demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $root 'scripts/cutover/VersionManager.Cutover.psm1')
Import-Module (Join-Path $root 'out/module/VersionManager/VersionManager.psd1')

function New-PostgresqlDemo {
    New-Demo -Application postgresql -Isolation namespace -TimeoutSeconds 120 -Artifacts "$root/out" -Testbed "pg-$PID"
}

# A copy creates and flushes thousands of files, so tests without a power cut keep them in memory.
function Start-PostgresqlFleet {
    # The default of the functions below. With postgres, a copy has one database less.
    param([string] $Database = 'shop')
    $demo.Driver.Database = $Database
    Start-CutoverFleet -Demo $demo -With @{ DiskMegabytes = 4096 }
}

function Get-TestDatabase { $demo.Driver['Database'] ?? 'shop' }

# A copy logs in very often.
function Set-QuickLogin {
    param([version[]] $Version = ('1.0', '2.0'))
    $secret = New-QuickScramSecret -Demo $demo
    foreach ($each in $Version) { Invoke-UnfencedSql $each "ALTER ROLE postgres PASSWORD '$secret'" -Database postgres }
}

function Invoke-Sql {
    param([string[]] $Command, [string] $Database = (Get-TestDatabase))
    $arguments = @('-XAtq', '--set=ON_ERROR_STOP=1') + ($Command -replace '^', '--command=')
    Invoke-PostgresqlClient -Demo $demo -Database $Database -Program psql -ArgumentList $arguments
}

# Runs SQL inside a version's guest, which also reaches a version that is not active.
function Invoke-GuestSql {
    param([version] $Version, [string[]] $Command, [string] $Database = (Get-TestDatabase), [string] $Route = '/tmp/postgresql')
    $script = 'PGPASSWORD=$POSTGRES_PASSWORD psql -XAtq -v ON_ERROR_STOP=1 -h "$0" "$1" 2>&1 || echo FAILED'
    $guest = @{ Application = 'postgresql'; Version = $Version; Node = $demo.VmNodes; ErrorAction = 'Stop' }
    $output = @(Invoke-VmGuest @guest -Command sh, -c, $script, $Route, $Database -InputLine ($Command -replace '$', ';'))
    if ($output -contains 'FAILED') { throw "$output" }
    $output
}

# Writes to a version even if it is not active.
function Invoke-UnfencedSql {
    param([version] $Version, [string[]] $Command, [string] $Database = (Get-TestDatabase))
    Invoke-GuestSql $Version (@('SET default_transaction_read_only = off', 'SET synchronous_commit = local') + $Command) $Database
}

# Makes a release of the recipe without PgBouncer. Major version 1 runs the older PostgreSQL, and the others the newer one.
function New-PostgresqlRelease {
    param([version] $Version, [hashtable] $Files = @{}, [hashtable] $Environment = @{}, [hashtable] $With = @{})
    $parameters = @{ Application = 'postgresql'; Recipe = 'postgresql'; MigrationStart = 'Manual'; SigningKey = $demo.SigningKey }
    foreach ($name in $With.Keys) { $parameters[$name] = $With[$name] }
    $tree = (New-Item -ItemType Directory (Join-Path $demo.Folder "$($parameters.Application)-$Version")).FullName
    Copy-Item (Join-Path $PSScriptRoot 'inject.sh') $tree
    foreach ($name in $Files.Keys) { Set-Content (Join-Path $tree $name) $Files[$name] }
    if (-not $Environment['POSTGRES_BIN']) {
        $Environment += @{ POSTGRES_BIN = Get-DemoProgram -Demo $demo -Version ($Version.Major -eq 1 ? '1.0' : '2.0') }
    }
    New-AppRelease $tree -Version $Version -Environment $Environment @parameters
}

function Restart-Postgresql {
    param([version] $Version)
    $guest = @{ Application = 'postgresql'; Version = $Version; Node = $demo.VmNodes; ErrorAction = 'Stop' }
    $null = Stop-AppVersion @guest -NotObsolete -Force
    $null = New-VmGuest @guest
    Wait-Condition -Demo $demo -What "$Version runs again" -Condition {
        Get-AppVersion postgresql -Node $demo.VmNodes | Where-Object { $_.Version -eq $Version -and $_.State -eq 'Running' }
    }
}

# With inject.sh as the pause hook, the source runs $DuringCopy after the pre-copy.
function Switch-Postgresql {
    param([version] $Version, [string] $DuringCopy = 'SELECT')
    $null = Set-AppSetting postgresql TEST_SQL $DuringCopy -Node $demo.VmNodes -WarningAction Ignore
    $null = Switch-AppVersion postgresql $Version -Node $demo.VmNodes -MaxPause 0:03:00 -ErrorAction Stop -WarningAction Ignore
    (Get-AppTraffic -Application postgresql -Node $demo.VmNodes).Active | Should -Be $Version
}

# Returns the warnings and the plan of a switch, or throws what the check refuses.
function Test-PostgresqlSwitch {
    param([version] $Version)
    Switch-AppVersion postgresql $Version -Node $demo.VmNodes -WhatIf -ErrorAction Stop 3>&1 | Out-String -Width 9999
}

function Wait-RollbackReady {
    Wait-Condition -Demo $demo -What 'the rollback is ready' -Condition {
        (Get-AppTraffic -Application postgresql -Node $demo.VmNodes -WarningAction Ignore).RollbackReady
    }
}

function Get-RollbackWarning {
    $undo = @{ Node = $demo.VmNodes; Force = $true; WhatIf = $true; ErrorAction = 'Stop'; WarningVariable = 'warnings' }
    $null = Undo-AppUpgrade postgresql 2.0 @undo -MaxPause 0:03:00 -WarningAction SilentlyContinue
    "$warnings"
}

# Returns a checksum of each table, and the value of each sequence.
function Get-Contents {
    param([string] $Database = (Get-TestDatabase))
    Invoke-Sql "\include '$PSScriptRoot/contents.sql'" -Database $Database
}

function Wait-Cleanup {
    $leftovers = 'SELECT slot_name FROM pg_replication_slots', 'SELECT subname FROM pg_subscription',
        "SELECT to_regnamespace('vmproxy_cutover')"
    foreach ($database in Invoke-Sql 'SELECT datname FROM pg_database WHERE NOT datistemplate' -Database postgres) {
        Wait-Condition -Demo $demo -What "$database is cleaned up" -Condition { -not (Invoke-Sql $leftovers -Database $database) }
    }
}

# Returns the active version's roles, settings and schemas, without what depends on the PostgreSQL version.
function Get-Schema {
    Wait-Cleanup
    $dump = Invoke-PostgresqlClient -Demo $demo -Program pg_dumpall -ArgumentList '--schema-only'
    $internal = '(?m)^ALTER TABLE ONLY ("[^"]*"|[^";])* SET \(pg_attver=\d+\);$|pg_attver=\d+, '
    $newer = ',\n +multirange_type_name = .*|\n +LOGGED| NO INDENT'
    $dump = ($dump -join "`n") -replace $internal -replace $newer -split "`n"
    $dump -notmatch '^(--|\\(un)?restrict |$)|NOT NULL' -replace '( WITH|,) INHERIT \w+| GRANTED BY \w+|,$' | Sort-Object
    Invoke-Sql 'SHOW work_mem', 'SHOW search_path', 'SHOW lock_timeout', 'SELECT script()', @'
SELECT table_name, column_name, data_type, is_nullable, column_default FROM information_schema.columns
WHERE table_schema = 'public' ORDER BY 1, 2
'@
}
