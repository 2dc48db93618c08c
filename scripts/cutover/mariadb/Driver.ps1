# The MariaDB driver (see ../README.md): Debian's package in both releases, with the mysql recipe and its driver's functions.

function Initialize-MariadbNode {
    param([pscustomobject] $Demo)
    $Demo.Driver.Client = '/usr/bin/mariadb'
    Initialize-MysqlNode -Demo $Demo
}

function Get-MariadbRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    if (-not $Demo.Driver['Imports']) { Set-Content "$Tree/my.cnf" '[mysqld]', 'skip-name-resolve', 'sync-binlog = 1' }
    $environment = @{ MYSQL_BIN = Get-DemoProgram -Demo $Demo -Version $Version; MYSQL_ROOT_HOST = '%' }
    @{ Recipe = 'mysql'; Environment = $environment; Clustered = [bool]$Demo.Driver['Topology'] }
}

function Initialize-MariadbService { param([pscustomobject] $Demo) Initialize-MysqlService -Demo $Demo }

function Get-MariadbEndpoint { param([pscustomobject] $Demo) Get-MysqlEndpoint -Demo $Demo }

function Set-MariadbData { param([pscustomobject] $Demo, [int] $Megabytes) Set-MysqlData -Demo $Demo -Megabytes $Megabytes }

function Assert-MariadbData { param([pscustomobject] $Demo) Assert-MysqlData -Demo $Demo }
