<#
.SYNOPSIS
    Rolls good and bad releases out to a testbed under load, and compares the time with Ansible's.
.DESCRIPTION
    Stops with an error at the first rollout that misbehaves. Otherwise prints a Markdown report, and writes it to rollouts.md and
    every sample to rollouts.json. docs/internals/benchmarks.md describes the method. Needs root and the output of
    'build.ps1 Build'.
.EXAMPLE
    ./build.sh bench rollouts
.EXAMPLE
    ./build.sh bench rollouts -Part bad,gate -Nodes 3 -Rounds 1
#>
[CmdletBinding()]
param(
    # Any of good, busy, bad, gate, operator and ansible; or one of memory and unchanged, which write NAME.md.
    [ValidatePattern('^(memory|unchanged|((good|busy|bad|gate|operator|ansible)(,|$))+)$')]
    [string[]] $Part = 'good,bad,gate,operator,ansible',

    [ValidateRange(2, 64)]
    [int] $Nodes = 12,

    # Rollouts of the part 'good'.
    [ValidateRange(1, 200)]
    [int] $GoodRounds = 20,

    # Runs of the other measured cases.
    [ValidateRange(1, 50)]
    [int] $Rounds = 3,

    # Deployments of the part 'memory', which uses one node.
    [ValidateRange(1, 100000)]
    [int] $Deployments = 1000,

    # Where the build put the module and the daemon.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out'),

    # For the part 'unchanged': the output folder of another build, whose module runs in alternation with this one's.
    [string] $FromBuild,

    # The folder for the report.
    [string] $Results = (Join-Path $Artifacts 'rollouts')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot '../scripts/demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $PSScriptRoot 'rollout/VersionManager.Rollout.psm1')

$isMemory = $Part -contains 'memory'
$demo = New-Demo -Application nginx -Nodes ($isMemory ? 1 : $Nodes) -TimeoutSeconds 120 -Json $true -Artifacts $Artifacts
$samples = @()
try {
    Start-ShopFleet -Demo $demo
    $null = New-Item -ItemType Directory -Path $Results -Force
    if ($isMemory) {
        Measure-DeploymentMemory -Demo $demo -Deployments $Deployments | Tee-Object (Join-Path $Results 'memory.md')
        return
    }
    if ($Part -contains 'unchanged') {
        Measure-UnchangedDeployment -Demo $demo -Rounds $Rounds -FromBuild $FromBuild |
            Tee-Object (Join-Path $Results 'unchanged.md')
        return
    }
    foreach ($name in $Part -split ',') {
        $samples += Invoke-RolloutPart -Demo $demo -Part $name -Rounds ($name -eq 'good' ? $GoodRounds : $Rounds)
        # After each part, so that a later failure does not discard it.
        ConvertTo-Json $samples | Set-Content (Join-Path $Results 'rollouts.json')
    }
}
finally {
    Close-Demo $demo
}
$command = "./build.sh bench rollouts -Part $($Part -join ',') -Nodes $Nodes -GoodRounds $GoodRounds -Rounds $Rounds"
Format-RolloutReport -Samples $samples -Command $command | Tee-Object (Join-Path $Results 'rollouts.md')
