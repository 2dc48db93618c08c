<#
.SYNOPSIS
    Measures status commands on a large fleet with silent nodes, with this module and an earlier one.
.DESCRIPTION
    Each node has its own SSH connection to a real sshd on loopback, and its own 'vmproxy connect' bridge to a fake daemon.
    Silent nodes accept requests and never respond. They are queried last, which is the worst case. The report is printed and
    written to status.md. Needs root, the output of 'build.ps1 Build', and a build of tests/FakeNode.
.EXAMPLE
    ./build.sh bench status
#>
[CmdletBinding()]
param(
    # The earlier commit. It is built once, into out/compat.
    [string] $From = '139efe0',

    # An existing build of that commit.
    [string] $FromBuild,

    [ValidateRange(32, 2000)]
    [int] $Nodes = 500,

    [ValidateRange(0, 31)]
    [int] $Silent = 10,

    # Where the build put the module and the daemon.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out'),

    # The folder for the report.
    [string] $Results = (Join-Path $Artifacts 'status')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot '../module/testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../tests/Pester/VersionManager.Testing')
. (Join-Path $PSScriptRoot '../tests/Compat/EarlierBuild.ps1')

if (-not $FromBuild) { $FromBuild = Build-Commit -Commit $From -Cache (Join-Path $Artifacts 'compat') }
$builds = [ordered]@{ $From = $FromBuild; 'this build' = $Artifacts }
$inventory = New-TemporaryFile
try {
    $healthy, $hung = Start-FakeNode -Name healthy, hung -NotConnected
    foreach ($fake in $healthy, $hung) { $null = Invoke-Tool cp "$Artifacts/vmproxy/vmproxy" "$($fake.root)/usr/local/bin" }
    Set-FakeAnswer -Node $healthy -Request 'GET /v1/versions' -Answer (New-FakeList versions @{})
    foreach ($route in 'node', 'versions') { Set-FakeAnswer -Node $hung -Request "GET /v1/$route" -Answer (New-HeldAnswer) }
    1..$Nodes | ForEach-Object { @{ Name = 'n{0:d4}' -f $_; HostName = $_ -gt $Nodes - $Silent ? 'hung' : 'healthy' } } |
        Export-Csv $inventory

    $rows = foreach ($name in $builds.Keys) {
        $result = & (Join-Path $PSHOME pwsh) -NoProfile -File (Join-Path $PSScriptRoot 'status/Measure-Status.ps1') `
            -Module "$($builds[$name])/module/VersionManager" -ConfigPath $healthy.configPath -Inventory $inventory |
            ConvertFrom-Json
        if ($LASTEXITCODE -ne 0) { throw "The measurement failed with $name. Its output is above." }
        $seconds = $result.Seconds.ForEach({ '{0:f2}' -f $_ }) -join ' | '
        "| $name | $seconds | $([int]($result.PeakBytes / 1e6)) | $($result.Responses) | $($result.Timeouts) |"
    }
}
finally {
    Remove-Module VersionManager.Testing
    Remove-Item $inventory
}
$null = New-Item -ItemType Directory -Path $Results -Force
$load = (Get-Content /proc/loadavg).Split(' ')[1]
$command = "./build.sh bench status -Nodes $Nodes -Silent $Silent"
@(
    "``$command`` on $([Environment]::ProcessorCount) cores, at a load average of $load."
    'Times are in seconds. Memory is the peak resident size of the whole PowerShell process.'
    ''
    '| build | Connect-VmNode | Get-VmNode (timeout 10) | Get-AppVersion (timeout 100) | MB | responses | timeouts |'
    '| --- | ---: | ---: | ---: | ---: | ---: | ---: |'
    $rows
) | Tee-Object (Join-Path $Results 'status.md')
