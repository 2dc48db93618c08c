# Shared by the tests of rehearsals.

# Lists what a node has of shadows and of one version: records, folders and control groups.
function Get-ShadowLeftover {
    param([Parameter(Mandatory)] $TestbedHost, [string] $Version = '2.0')
    Get-AppShadow -Node $TestbedHost.Name | ForEach-Object { "shadow $($_.Version) $($_.State) $($_.CleanupFailure)" }
    Get-AppVersion -Node $TestbedHost.Name | Where-Object Version -EQ $Version | ForEach-Object { "version $Version $($_.State)" }
    $folders = '/var/lib/vmproxy /run/vmproxy /sys/fs/cgroup'
    Invoke-VmTestbedCommand $TestbedHost -AllowFailure `
        "find $folders -maxdepth 5 \( -name '*.shadow*' -o -name $Version -o -name '*-$Version' \) -prune -print 2>/dev/null"
}

function Wait-ShadowRemoval {
    param([Parameter(Mandatory)] $TestbedHost, [string] $Version = '2.0')
    $null = Wait-Until { Get-ShadowLeftover $TestbedHost $Version } -Is { -not $_ } -TimeoutSeconds 120 `
        -Because 'the shadow is removed'
}

function Wait-ShadowPhase {
    param([string] $Node, [string] $Phase)
    $null = Wait-Until { Get-AppShadow -Node $Node } -Is { $_ -and $_.Phase -eq $Phase } -TimeoutSeconds 400 `
        -Because "the shadow is in the phase $Phase"
}

# Runs a script while the demo's clients work. No acknowledged write may be lost, and only a switch may close a connection.
function Invoke-UnderLoad {
    param([Parameter(Mandatory)] $Demo, [Parameter(Mandatory)] [scriptblock] $Action, [int] $Switches = 0)
    Start-Workload -Demo $Demo -Endpoint (Get-CutoverEndpoint $Demo) -IdleMilliseconds 400
    try {
        Wait-Workload -Demo $Demo
        Set-WorkloadStage -Demo $Demo -Name 'during' -Switches $Switches
        & $Action
        Wait-Workload -Demo $Demo
    }
    finally { $report = Complete-Workload -Demo $Demo }
    # The checker expects a switch, and a rehearsal makes none.
    $report.Violations = @($report.Violations | Where-Object { $Switches -or "$($_.Examples)" -ne 'there is no switch' })
    Assert-History -Report $report
    $during = $report.Stages | Where-Object Stage -EQ 'during'
    $during.Writes | Should -BeGreaterThan 0
    if (-not $Switches) { $during.Errors | Should -Be 0 }
    Write-Done -Demo $Demo "$($during.Writes) writes, $($during.Errors) errors, slowest request $($during.SlowestMs) ms"
}

# Rehearses a release under load, and checks that it passes and leaves nothing on the nodes.
function Assert-Rehearsal {
    param(
        [Parameter(Mandatory)] $Demo, [Parameter(Mandatory)] $Release, [Parameter(Mandatory)] [scriptblock] $Check,
        [string[]] $Accept = @()
    )
    $results = Invoke-UnderLoad $Demo {
        $Demo.VmNodes | Test-AppRelease $Release.Path -Rehearse -Check $Check -Accept $Accept -ErrorAction Stop
    }
    Write-Done -Demo $Demo ($results | Out-String -Width 130)
    $results.Passed | Should -Be (@($true) * $Demo.Nodes)
    foreach ($result in $results) {
        $result.EstimatedPause | Should -BeGreaterThan ([timespan]::Zero)
        $result.EstimatedPause | Should -BeLessThan $result.Duration
        $result.DiskBytes | Should -BeGreaterThan 500KB
    }
    foreach ($each in $Demo.Hosts) { Get-ShadowLeftover $each $Release.Version | Should -BeNullOrEmpty }
    $results
}

# Upgrades to a release under load, and checks that nothing is lost.
function Assert-Cutover {
    param([Parameter(Mandatory)] $Demo, [Parameter(Mandatory)] $Release)
    Publish-StandbyRelease -Demo $Demo -Release $Release
    Invoke-UnderLoad $Demo -Switches 1 {
        $null = Switch-AppVersion $Demo.Application $Release.Version -Node $Demo.VmNodes -MaxPause 0:00:50 -ErrorAction Stop
    }
    $pause = Get-LastPause -Demo $Demo -Version $Release.Version
    Write-Done -Demo $Demo "The real pause was $($pause.PauseMs) ms, of which hooks took $($pause.HookMs) ms"
    $null = Invoke-Driver -Demo $Demo -Step AssertData
}
