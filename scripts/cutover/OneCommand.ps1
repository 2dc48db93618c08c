# The demo of Invoke-DatabaseUpgrade, on hosts without a daemon: forward, back, forward to an ordinary service, and a reboot.

function Invoke-OneCommandDemo {
    param([pscustomobject] $Demo, [int] $Megabytes, [int] $Pause)
    $Demo.Driver.Imports = $true
    Start-DemoTestbed -Demo $Demo -With @{ Systemd = $true }
    Initialize-CutoverFleet -Demo $Demo
    $null = Start-HostService -Demo $Demo -Megabytes $Megabytes
    # A pooler's clients can get an error when their server restarts.
    $endpoints = @(Get-CutoverEndpoint $Demo | Where-Object { -not $_['pooler'] })
    Start-Workload -Demo $Demo -Endpoint $endpoints -IntervalMilliseconds $Pause
    Wait-Workload -Demo $Demo -Requests $script:StageRequests
    $first = Invoke-DemoCommand -Demo $Demo -Stage 'forward' -Version 2.0 -Pauses 2 -KeepRollback
    $back = Invoke-DemoCommand -Demo $Demo -Stage 'back' -Version 1.0 -Pauses 1 -KeepRollback
    $last = Invoke-DemoCommand -Demo $Demo -Stage 'forward again' -Version 2.0 -Pauses 2
    $last[0] | Out-String -Width 130 | ForEach-Object { Write-Done -Demo $Demo $_.Trim() }
    Restart-DemoHost -Demo $Demo -Stage 'reboot'
    $report = Complete-Workload -Demo $Demo
    $longest = { param([timespan[]] $Pauses) [math]::Round(($Pauses | Sort-Object -Bottom 1).TotalMilliseconds, 1) }
    [pscustomobject]@{
        Application = $Demo.Application; Nodes = $Demo.Nodes; Stages = $report.Stages; Violations = $report.Violations
        Switches = @(
            [pscustomobject]@{ From = '1.0'; To = '2.0'; PauseMs = & $longest $first.SwitchPause }
            [pscustomobject]@{ From = '2.0'; To = '1.0'; PauseMs = & $longest $back.SwitchPause }
            [pscustomobject]@{ From = '1.0'; To = '2.0'; PauseMs = & $longest $last.SwitchPause }
        )
        Handovers = @(
            [pscustomobject]@{ Handover = 'import'; Version = '1.0'; PauseMs = & $longest $first.ImportPause }
            [pscustomobject]@{ Handover = 'export'; Version = '2.0'; PauseMs = & $longest $last.ExportPause }
        )
    }
}

function Invoke-DemoCommand {
    param([pscustomobject] $Demo, [string] $Stage, [version] $Version, [int] $Pauses, [switch] $KeepRollback)
    $to = Get-DemoProgram -Demo $Demo -Version $Version
    Write-Done -Demo $Demo "Running: Invoke-DatabaseUpgrade -To $to$($KeepRollback ? ' -KeepRollback' : '')"
    Set-WorkloadStage -Demo $Demo -Name $Stage -Switches $Pauses
    # On a busy machine, the default limit would abort a switch.
    $results = @($Demo.VmNodes | Invoke-DatabaseUpgrade -To $to -KeepRollback:$KeepRollback -MaxPause 30 -Force 6>$null)
    Complete-DemoStage -Demo $Demo -Stage $Stage -Version $Version
    Write-Done -Demo $Demo "$($Demo.Title) $($results[0].To) has the clients; the sample data and the settings are intact"
    , $results
}
