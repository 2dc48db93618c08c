# A Debian host under systemd has PostgreSQL servers imported, upgraded and exported. The steps are in the folder PostgresqlHost.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-Module (Get-RepositoryScript 'cutover/VersionManager.Cutover.psm1')
    Import-TestedModule
    $older, $newer = '1.0', '2.0' | ForEach-Object { Get-ProgramFolder postgresql $_ }
    $major = $older.Split('/')[-2]
    $machine = New-VmTestbed "pg-$PID" -Nodes 1 -Systemd -DiskMegabytes 4096 -Temporary
    $node = $machine | Connect-VmNode
    $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
    $on = @{ Node = $node; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue'; InformationAction = 'Ignore' }

    # The superuser at a socket of the host. Debian's own psql is a Perl script that takes longer than the query.
    function Get-Client([int] $Port, [string] $Database = 'postgres', [string] $Socket = '/run/postgresql') {
        $psql = "$older/psql -XAtq -v ON_ERROR_STOP=1 -h $Socket -p $Port $Database"
        @{ Node = $machine; Command = "timeout 120 setpriv --reuid=postgres $psql" }
    }

    # The superuser in a version's guest, which need not be active.
    function Get-GuestClient([string] $Application, [version] $Version, [int] $Port, [string] $Database = 'postgres') {
        $guest = @{ Application = $Application; Version = $Version; Node = $node }
        @{ Guest = $guest; Command = "$older/psql -XAtq -v ON_ERROR_STOP=1 -h /tmp/postgresql -p $Port $Database" }
    }

    function Wait-RollbackReady([string] $Application) {
        Wait-Until { Get-AppTraffic $Application @on } -Is { $_.RollbackReady } -TimeoutSeconds 180 -Because 'it is ready'
    }

    # Imports a server as version 1.0, and returns the warnings as one text.
    function Import-Server([string] $Application, [hashtable] $From) {
        $null = Import-AppVersion $Application -Recipe postgresql -Version 1.0 -Path "$TestDrive/$Application" -Force @From @on `
            -WarningVariable warnings
        "$warnings"
    }

    # Makes a release from a copy of the imported one, as an operator would.
    function New-Successor([string] $Application, [version] $Version, [string] $Programs, [hashtable] $With = @{}) {
        $folder = "$TestDrive/$Application-$Version"
        Copy-Item "$TestDrive/$Application" $folder -Recurse
        New-AppRelease $folder $Application $Version -Recipe postgresql -MigrationStart Manual -Force @With `
            -Environment @{ POSTGRES_BIN = $Programs } -ErrorAction Stop
    }

    function Publish-Successor([psobject] $Release) {
        $null = $Release | Publish-AppVersion @on | Wait-AppUpgrade -TimeoutSec 180 -ErrorAction Stop -InformationAction Ignore
    }
}

AfterAll {
    $node | Disconnect-VmNode
    Remove-VmTestbed "pg-$PID"
}

foreach ($part in 'Layouts', 'Conformance') {
    Describe $part -Tag DataSafety { . "$PSScriptRoot/PostgresqlHost/$part.ps1" }
}
# This part uninstalls the daemon.
Describe 'Upgrades' -Tag DataSafety { . "$PSScriptRoot/PostgresqlHost/Upgrades.ps1" }
