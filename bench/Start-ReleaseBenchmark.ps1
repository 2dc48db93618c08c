<#
.SYNOPSIS
    Measures how making, publishing and spreading a release scale with its number of files.
.DESCRIPTION
    Prints a Markdown table. Each size gets a new PowerShell process and a new testbed of two nodes.
    bench/results/scale.md describes the method. Needs root, and the output of 'build.ps1 Build'.
.EXAMPLE
    ./build.sh bench scale
.EXAMPLE
    ./build.sh bench scale -Files 1000,10000
#>
[CmdletBinding()]
param(
    # The numbers of files.
    [ValidatePattern('^\d+(,\d+)*$')]
    [string[]] $Files = @('9000', '90000'),

    # Where the build put the module and the daemon.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true

'| files | step | time (s) | module CPU (s) | module peak (MB) | daemon CPU (s) | daemon peak (MB) |'
'| --- | --- | --- | --- | --- | --- | --- |'
$measure = Join-Path $PSScriptRoot 'scale/Measure-Release.ps1'
# From a command line, several numbers come as one word.
foreach ($count in $Files -split ',') {
    & (Join-Path $PSHOME pwsh) -NoProfile -File $measure -Files $count -Artifacts $Artifacts
}
