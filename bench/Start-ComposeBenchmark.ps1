<#
.SYNOPSIS
    Measures vmcompose from PostgreSQL 15 to 18, beside a dump and restore and pg_upgrade --link in a container.
.DESCRIPTION
    Prints a Markdown report. The method is in docs/internals/benchmarks.md. Needs root, micromamba, and the output of
    'build.ps1 Build'.
.EXAMPLE
    ./build.sh bench compose -Scale 7
#>
[CmdletBinding()]
param(
    # The sizes, as pgbench's scale of 15 MB each.
    [string[]] $Scale = '6,128',

    [ValidateRange(1, 100)]
    [int] $Rounds = 3,

    # Where the build put the programs.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot '../scripts/compose/VersionManager.Compose.psm1')
Import-Module (Join-Path $PSScriptRoot '../scripts/cutover/VersionManager.Cutover.psm1')
Import-Module (Join-Path $PSScriptRoot '../module/testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot 'cutover/VersionManager.CutoverBenchmark.psm1')

$methods = [ordered]@{ vmcompose = '`vmcompose upgrade`'; dump = 'dump and restore'; link = '`pg_upgrade --link`' }
$machine = New-DockerHost "compose-$PID" -Tag 15, 18 -Program (Join-Path $Artifacts 'vmproxy/vmrecipe')
try {
    $samples = foreach ($size in $Scale -split ',') {
        foreach ($method in @($methods.Keys) * $Rounds) {
            $variables = @{ SCALE = $size; METHOD = $method; NEWER = Split-Path (Get-ProgramFolder postgresql 2.0) }
            $megabytes, $job, $wait, $pauses = (Invoke-HostScript $machine "$PSScriptRoot/compose.sh" $variables) -split ' '
            $values = [ordered]@{ 'whole job (s)' = [double]$job; 'longest wait (s)' = [double]$wait }
            if ($pauses) { $values['restart (s)'], $values['switch (s)'] = [double[]]($pauses -split ',') }
            [Console]::Error.WriteLine("$megabytes MB, $method`: $(ConvertTo-Json $values -Compress)")
            New-Sample -Table "Scale $size" -Case $methods[$method] -Values $values
        }
    }
    Format-BenchmarkReport -Samples $samples -Command "./build.sh bench compose -Scale $($Scale -join ',')" -Title Compose
}
finally { Remove-VmTestbed "compose-$PID" }
