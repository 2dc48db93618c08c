# One command upgrades Debian's PostgreSQL on a host without a daemon. The steps are in the folder DatabaseUpgrade.

BeforeDiscovery { $lacksNewer = -not (Get-Command micromamba -ErrorAction Ignore) }

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-Module (Get-RepositoryScript 'cutover/VersionManager.Cutover.psm1')
    Import-TestedModule
    $older, $newer = '1.0', '2.0' | ForEach-Object { Get-ProgramFolder postgresql $_ }
    # The command installs and removes the daemon itself.
    $env:VM_TESTBED_PROGRAMS = $null
    $steps = "$PSScriptRoot/DatabaseUpgrade"

    function New-StockHost([string] $Name, [hashtable] $With = @{}) {
        $new = New-VmTestbed "$Name-$PID" -Nodes 1 -Systemd -Temporary @With
        $null = Invoke-HostScript $new "$steps/stock-host.sh" @{ NEWER = $newer }
        $new
    }

    function Get-Client([psobject] $Machine) {
        @{ Node = $Machine; Command = "timeout 120 setpriv --reuid=postgres $older/psql -XAtq -v ON_ERROR_STOP=1 shop" }
    }

    function Get-HostFact([psobject] $Machine) { Invoke-HostScript $Machine "$steps/describe-host.sh" @{} }

    # The facts that only one of two lists has, marked with <= or =>.
    function Compare-HostFact([string[]] $Before, [string[]] $After) {
        Compare-Object $Before $After -CaseSensitive | ForEach-Object { "$($_.SideIndicator) $($_.InputObject)" }
    }

    # Runs the command on the caller's $machine. The pause limit is high, because other suites share the cores.
    function Invoke-Upgrade([string] $To, [hashtable] $With = @{}) {
        $arguments = @{ Node = $machine.Name; To = $To; MaxPause = '1m'; Force = $true } + $With
        Invoke-InSession { param($Arguments) Invoke-DatabaseUpgrade @Arguments } -ArgumentList $arguments
    }

    function Assert-Upgrade([string] $To, [hashtable] $With = @{}) {
        $run = Invoke-Upgrade $To $With
        $run.Errors | Should -BeNullOrEmpty
        Invoke-Sql (Get-Client $machine) 'SHOW server_version' | Should -BeLike "$To.*"
        $run
    }

    # pg_dropcluster leaves the operator's files in conf.d.
    function Remove-Cluster([int] $Major, [string] $Name) {
        Invoke-Host $machine "pg_dropcluster $Major $Name; cd /etc/postgresql/$Major; rm -r $Name/conf.d; rmdir $Name"
    }

    function Get-Cluster { (Invoke-Host $machine 'pg_lsclusters -h') -replace '^(\S+) +(\S+) +(\S+) +(\S+).*', '$1/$2 $3 $4' }
}

AfterAll { Get-VmNode 3>$null | Disconnect-VmNode }

Describe 'UpAndBack' -Tag DataSafety, CI -Skip:$lacksNewer { . "$PSScriptRoot/DatabaseUpgrade/UpAndBack.ps1" }
foreach ($part in 'Setbacks', 'Interruptions') {
    Describe $part -Tag DataSafety -Skip:$lacksNewer { . "$PSScriptRoot/DatabaseUpgrade/$part.ps1" }
}
