# Kills the operator's shell at every step of a rollout.

# Each shell takes over from the previous one, and is killed as soon as a node has stored its next step.
function Test-KilledOperator {
    param([pscustomobject] $Demo)
    $release = New-ShopRelease -Demo $Demo
    $clock = [Diagnostics.Stopwatch]::StartNew()
    $responses = Invoke-UnderLoad $Demo {
        $step = -1
        do {
            $record = Invoke-OperatorUntilStep -Demo $Demo -Release $release -After $step
            $step = $record.step
            Write-Done -Demo $Demo "Killed the shell at: $($record.message)"
        } while ($record.state -eq 'Running')
        Resume-AppRollout shop -Node $Demo.VmNodes 6>$null
        $Demo.Driver.Stable = "$($release.Version)"
    }
    if (Get-VmGuest -Node $Demo.VmNodes | Where-Object Version -NE $release.Version) { throw 'An old version still runs.' }
    New-Sample -Case 'shell killed at every step' -Seconds $clock.Elapsed.TotalSeconds -Responses $responses
}

function Invoke-OperatorUntilStep {
    param([pscustomobject] $Demo, [psobject] $Release, [int] $After)
    $hosts = Join-Path $Demo.Folder 'hosts.xml'
    $Demo.Hosts | Export-Clixml $hosts
    $command = {
        Import-Module $args[0]
        $null = Import-Clixml $args[1] | Connect-VmNode
        $plan = @{ CanaryAddress = '0.0.0.0/0'; Wave = '25%', '100%'; ObserveSec = 1; BakeSec = 1; Retire = $true }
        $null = Invoke-AppUpgrade $args[2] @plan -ProgressAction SilentlyContinue 6>$null
    }
    $module = Get-DemoArtifact -Demo $Demo -Path 'module/VersionManager/VersionManager.psd1'
    $arguments = '-NoProfile', '-NonInteractive', '-CommandWithArgs', "$command", $module, $hosts, $Release.Path
    $shell = [Diagnostics.Process]::Start((Join-Path $PSHOME pwsh), [string[]]$arguments)
    try {
        $file = Join-Path $Demo.Hosts[-1].Folder 'var/lib/vmproxy/state/rollouts.json'
        do {
            $hasExited = $shell.WaitForExit(10)
            if (-not (Test-Path $file)) { continue }
            $record = (Get-Content -Raw $file | ConvertFrom-Json).rollouts[0].json | ConvertFrom-Json
            if ($record.version -eq $Release.Version -and $record.step -gt $After) { return $record }
        } until ($hasExited)
        throw "The operator's shell exited with status $($shell.ExitCode) before its next step."
    }
    finally {
        $shell.Kill()
        $shell.WaitForExit()
    }
}
