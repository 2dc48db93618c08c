<#
.SYNOPSIS
    Prints the rows of Start-ReleaseBenchmark.ps1 for one number of files. Run it in a new process, whose peak memory it reports.
#>
[CmdletBinding()]
param(
    [Parameter(Mandatory)] [ValidateRange(100, 100000)] [int] $Files,
    [Parameter(Mandatory)] [string] $Artifacts
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'
Import-Module (Join-Path $Artifacts 'module/VersionManager')
Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')

# Like node_modules: small files, ten to a folder. Every tenth has the same content, and every hundredth has a link.
function Write-Tree([string] $Folder, [int] $Count) {
    foreach ($index in 0..($Count - 1)) {
        if ($index % 10 -eq 0) { $package = [IO.Directory]::CreateDirectory("$Folder/modules/package-$index").FullName }
        if ($index % 100 -eq 0) { $null = [IO.File]::CreateSymbolicLink("$package/main.js", "file-$index.js") }
        [IO.File]::WriteAllText("$package/file-$index.js", ($index % 10 ? "$index" : '').PadRight(1024))
    }
}

# CPU seconds, including finished children such as rsync, and peak resident megabytes of a node's daemon or of this process.
function Get-Usage([psobject] $Node) {
    $lines = $Node ? (Invoke-VmTestbedCommand $Node 'cd /proc/$(pgrep -ox vmproxy) && cat stat status') :
        (Get-Content /proc/self/stat, /proc/self/status)
    $ticks = (-split $lines[0])[13..16] | Measure-Object -Sum
    @{ Cpu = $ticks.Sum / 100; Peak = [int]("$($lines -match '^VmHWM')" -replace '\D') / 1KB }
}

function Measure-Step([string] $Name, [psobject] $Node, [scriptblock] $Action) {
    $daemonBefore, $moduleBefore = (Get-Usage $Node), (Get-Usage)
    $watch = [Diagnostics.Stopwatch]::StartNew()
    $null = & $Action
    $seconds = $watch.Elapsed.TotalSeconds
    $module, $daemon = (Get-Usage), (Get-Usage $Node)
    '| {0:N0} | {1} | {2:F1} | {3:F1} | {4:F0} | {5:F1} | {6:F0} |' -f $Files, $Name, $seconds,
        ($module.Cpu - $moduleBefore.Cpu), $module.Peak, ($daemon.Cpu - $daemonBefore.Cpu), $daemon.Peak
}

$testbed = "scale-$PID"
$folder = [IO.Directory]::CreateTempSubdirectory('vm-scale-').FullName
$release = @{ Path = $folder; Application = 'scale'; Start = '/bin/sleep', 'infinity'; Force = $true }
try {
    $first, $second = & (Join-Path $PSScriptRoot '../../scripts/New-Testbed.ps1') -Name $testbed -Nodes 2
    $nodes = $first, $second | Connect-VmNode
    $key = New-VmFleetKey (Join-Path $first.Folder 'fleet.pem')
    $daemon = Join-Path $Artifacts 'vmproxy/vmproxy'
    $null = $nodes | Install-VmNode -DaemonPath $daemon -FleetKey $key.Path -WarningAction SilentlyContinue
    Write-Tree $folder $Files

    Measure-Step 'make' $first { New-AppRelease @release -Version 1.0 }
    Measure-Step 'publish' $first { Publish-AppVersion $folder -Node $nodes[0] -NoStart }
    Measure-Step 'spread' $second {
        Sync-AppVersion scale 1.0 -Node $nodes[1] -Source $first.Address
        Wait-AppUpgrade scale 1.0 -Node $nodes[1]
    }
    Set-Content "$folder/modules/package-0/file-1.js" 'changed'
    $null = New-AppRelease @release -Version 2.0
    Measure-Step 'publish one change' $first { Publish-AppVersion $folder -Node $nodes[0] -NoStart }
}
finally {
    & (Join-Path $PSScriptRoot '../../scripts/Remove-Testbed.ps1') -Name $testbed
    [IO.Directory]::Delete($folder, $true)
}
