# Runs xUnit suites in a process of their own, which dotnet-coverage starts. Both parameters are lists with commas.
param([string] $Suite, [string] $Class)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
$script:out = Join-Path $PWD 'out'
. (Join-Path $PSScriptRoot 'Progress.ps1')
. (Join-Path $PSScriptRoot 'Tests.ps1')

$filter = @($Class -split ',' -ne '' | ForEach-Object { '-class', $_ })
$suites = $Suite -split ',' | ForEach-Object { New-XunitSuite $_ -Filter $filter }
$progress = Start-ProgressReport
try { Invoke-FileSuite $suites } finally { $progress.Dispose() }
