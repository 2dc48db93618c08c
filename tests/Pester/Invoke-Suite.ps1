<#
.SYNOPSIS
    Runs the Pester suites, or those with a tag, and writes their results as JUnit XML too.
.DESCRIPTION
    The tags: Unit (every cmdlet against nodes that are fakes, and every script), Integration (hosts of a testbed), Demo (the main
    demo), DataSafety (the scenarios), CI (the parts of scenarios that CI runs), Long (only in the full tier).
    Needs Pester 6, from out/modules or installed, and what 'build.ps1 Build' makes.
.EXAMPLE
    ./tests/Pester/Invoke-Suite.ps1 -Tag Unit
.EXAMPLE
    ./tests/Pester/Invoke-Suite.ps1 -Path tests/Pester/Fleet/Releases.Tests.ps1
#>
[CmdletBinding()]
param(
    [Parameter(Position = 0, ValueFromRemainingArguments)]
    [string[]] $Path = $PSScriptRoot,

    # One or more tags, separated by commas.
    [ValidatePattern('^((Unit|Integration|Demo|DataSafety|CI|Long)(,|$))+$')]
    [string[]] $Tag = @(),

    # Where the results go, as JUnit XML.
    [string] $ResultPath
)

$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../../scripts/build/PlainOutput.ps1')
# Programs that tests start must not colour their output: its end goes into the results, and XML has no escape characters.
$env:NO_COLOR = '1'
$own = Join-Path $PSScriptRoot '../../out/modules'
if (Test-Path $own) { $env:PSModulePath = (Resolve-Path $own).Path + [IO.Path]::PathSeparator + $env:PSModulePath }
Import-Module Pester -MinimumVersion 6.0
Import-Module (Join-Path $PSScriptRoot VersionManager.Testing)

$configuration = New-PesterConfiguration
$configuration.Run.Path = $Path
$configuration.Run.PassThru = $true
$configuration.Filter.Tag = @($Tag | ForEach-Object { $_ -split ',' })
# A scenario can have single steps that CI leaves out.
if ($Tag -and "$Tag" -notmatch 'Long') { $configuration.Filter.ExcludeTag = 'Long' }
# Discovery takes seconds, so files that do not even mention a tag are left out.
$mention = "\b($($Tag -replace ',', '|' -join '|'))\b"
$configuration.Run.ExcludePath = [string[]]@(Get-ChildItem $Path -Recurse -Filter '*.Tests.ps1' |
        Where-Object { -not (Select-String -LiteralPath $_ -Pattern $mention -Quiet) })
# Each test as it ends: the last line says where a run hangs.
$configuration.Output.Verbosity = 'Detailed'
if ($ResultPath) {
    $configuration.TestResult.Enabled = $true
    $configuration.TestResult.OutputFormat = 'JUnitXml'
    $configuration.TestResult.OutputPath = $ResultPath
}
try {
    $run = Invoke-Pester -Configuration $configuration
}
finally {
    # Removing the module removes its hosts, also after Ctrl-C.
    Remove-Module VersionManager.Testing
}
# A file or block that cannot start has failed, but has no failed test.
exit [math]::Min(1, $run.FailedCount + $run.FailedBlocksCount + $run.FailedContainersCount)
