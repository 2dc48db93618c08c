<#
.SYNOPSIS
    Times one module's status commands, in a process of its own. Start-StatusBenchmark.ps1 runs it.
#>
param(
    [Parameter(Mandatory)] [string] $Module,
    [Parameter(Mandatory)] [string] $ConfigPath,
    # A CSV file with the columns Name and HostName.
    [Parameter(Mandatory)] [string] $Inventory
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
$WarningPreference = $ProgressPreference = 'SilentlyContinue'
Import-Module $Module

$hosts = Import-Csv $Inventory
$clock = [Diagnostics.Stopwatch]::StartNew()
$null = $hosts | Connect-VmNode -ConfigPath $ConfigPath -TimeoutSec 120
$connect = $clock.Elapsed.TotalSeconds

$clock.Restart()
$null = Get-VmNode
$describe = $clock.Elapsed.TotalSeconds

$clock.Restart()
$versions = @(Get-AppVersion -ErrorAction SilentlyContinue -ErrorVariable failures)
ConvertTo-Json @{
    Seconds   = $connect, $describe, $clock.Elapsed.TotalSeconds
    PeakBytes = (Get-Process -Id $PID).PeakWorkingSet64
    Responses = $versions.Count
    Timeouts  = @($failures | Where-Object FullyQualifiedErrorId -Like 'TimedOut,*').Count
}
