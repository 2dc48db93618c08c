# Shared by the PostgreSQL recipe's tests. The functions use the caller's $demo.
$root = Convert-Path (Join-Path $PSScriptRoot '../../../..')
Import-Module (Join-Path $root 'scripts/demo/VersionManager.Demo.psd1')
Import-Module (Join-Path $root 'scripts/cutover/VersionManager.Cutover.psm1')
Import-Module (Join-Path $root 'out/module/VersionManager/VersionManager.psd1')

function New-PostgresqlDemo {
    New-Demo -Application postgresql -Isolation namespace -TimeoutSeconds 120 -Artifacts "$root/out" -Testbed "pg-$PID"
}

function Invoke-Sql {
    param([string[]] $Command, [string] $Database = 'shop')
    $arguments = @('-XAtq', '--set=ON_ERROR_STOP=1') + ($Command -replace '^', '--command=')
    Invoke-PostgresqlClient -Demo $demo -Database $Database -Program psql -ArgumentList $arguments
}

# With inject.sh as the pause hook, the source runs $DuringCopy after the pre-copy.
function Switch-Postgresql {
    param([version] $Version, [string] $DuringCopy = 'SELECT')
    $null = Set-AppSetting postgresql TEST_SQL $DuringCopy -Node $demo.VmNodes
    $null = Switch-AppVersion postgresql $Version -Node $demo.VmNodes -MaxPause ([timespan]::FromMinutes(1)) -ErrorAction Stop
    (Get-AppTraffic -Application postgresql -Node $demo.VmNodes).Active | Should -Be $Version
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
    $dump -notmatch '^(--|\\(un)?restrict |$)|NOT NULL' -replace '( WITH|,) INHERIT \w+| GRANTED BY \w+|,$' | Sort-Object
    Invoke-Sql 'SHOW work_mem', 'SHOW search_path', 'SHOW lock_timeout', @'
SELECT table_name, column_name, data_type, is_nullable, column_default FROM information_schema.columns
WHERE table_schema = 'public' ORDER BY 1, 2
'@
}
