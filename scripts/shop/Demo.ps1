# The demo: a faulty release is caught, a correct one passes, and a faulty one that was not compared is repaired.

function Invoke-ShopDemo {
    param([pscustomobject] $Demo, [int] $Pause = 10)
    if ($Demo.Isolation -ne 'namespace') { throw "The $($Demo.Title) demo needs -Isolation namespace." }
    $evidence = [IO.Path]::GetFullPath((Join-Path (Convert-Path $Demo.Artifacts) 'demo/shop'))
    $faulty = Join-Path $PSScriptRoot '../../samples/Shop/faulty'
    try {
        Start-Shop -Demo $Demo -Pause $Pause
        $release = New-ShopRelease -Demo $Demo -Version 2.0 -Changes $faulty
        $comparison = Compare-ShopRelease -Demo $Demo -Release $release -ReportPath "$evidence/comparison.html"
        $stopped = Invoke-ShopRollout -Demo $Demo -Release $release -Compare
        $null = $Demo.VmNodes | Export-VmReport shop "$evidence/rollout.html"
        $stages = @(Measure-ShopStage -Demo $Demo -Stage 'faulty 2.0, compared' -Active 1.0)

        $passed = Invoke-ShopRollout -Demo $Demo -Release (New-ShopRelease -Demo $Demo -Version 2.1) -Compare
        Wait-Customer -Demo $Demo -Orders 100
        if ($passed.State -ne 'Completed') { throw "The correct release was rolled back. $($passed.Message)" }
        $stages += Measure-ShopStage -Demo $Demo -Stage 'correct 2.1, compared' -Active 2.1

        $blind = Invoke-ShopRollout -Demo $Demo -Release (New-ShopRelease -Demo $Demo -Version 3.0 -Changes $faulty)
        Wait-Customer -Demo $Demo -Orders 300
        $null = Undo-AppUpgrade shop 3.0 -Node $Demo.VmNodes -Force 6>$null
        Write-Done -Demo $Demo 'Undo-AppUpgrade has returned the clients and the orders to 2.1'
        Wait-Customer -Demo $Demo -Orders 25
        $stages += Measure-ShopStage -Demo $Demo -Stage 'faulty 3.0, rolled back' -Active 2.1

        $listed = @(Repair-ShopOrder -Demo $Demo -Version 3.0)
        $stages += Measure-ShopStage -Demo $Demo -Stage 'repaired' -Active 2.1
        [pscustomobject]@{
            Verdict = "$($comparison.Verdict)"; Fields = @($comparison.Differences | ForEach-Object Field | Select-Object -Unique)
            Rollouts = $stopped, $passed, $blind; Listed = $listed; Stages = $stages
        }
    }
    finally {
        $null = Save-DemoEvidence $Demo 'demo/shop/logs'
        Write-Done -Demo $Demo "The reports and the logs are in $evidence"
    }
}

function Compare-ShopRelease {
    param([pscustomobject] $Demo, [psobject] $Release, [string] $ReportPath)
    $null = $Release | Publish-AppVersion -Node $Demo.VmNodes -Shadow
    Write-Done -Demo $Demo "Release $($Release.Version) runs as a shadow. Compare-AppVersion shop:"
    $comparison = $Demo.VmNodes | Compare-AppVersion shop -ReportPath $ReportPath
    $comparison.Differences | Out-String -Width 100 -Stream | Write-ShopNote -Demo $Demo
    Write-Done -Demo $Demo "$($comparison.Verdict): $($comparison.Reason)"
    $Demo.VmNodes | Remove-AppShadow shop -Force
    $comparison
}

# Returns the rollout's version, state and message, also if it does not complete.
function Invoke-ShopRollout {
    param([pscustomobject] $Demo, [psobject] $Release, [switch] $Compare)
    Write-Done -Demo $Demo "Invoke-AppUpgrade $($Release.Version)$($Compare ? ' -Compare' : ', without a comparison'):"
    try {
        $rollout = Invoke-AppUpgrade $Release.Path -Node $Demo.VmNodes -Compare:$Compare 6>&1 | ForEach-Object {
            if ($_ -is [Management.Automation.InformationRecord]) { Write-ShopNote -Demo $Demo -Line $_ } else { $_ }
        }
    }
    catch {
        if ($_.FullyQualifiedErrorId -notlike 'RolloutFailed,*') { throw }
        $rollout = $_.TargetObject
    }
    [pscustomobject]@{ Version = "$($rollout.Version)"; State = "$($rollout.State)"; Message = $rollout.Message }
}

# Finds a version's wrong orders in the gateways' journals, repairs them and returns their names.
function Repair-ShopOrder {
    param([pscustomobject] $Demo, [version] $Version)
    $writes = @($Demo.VmNodes | Get-AppWrite shop $Version)
    $wrong = @($writes | Where-Object { -not (Test-ShopOrder $_.Target.Split('/')[-1] (ConvertFrom-Json $_.ResponseBody)) })
    Write-Done -Demo $Demo "Get-AppWrite lists $($writes.Count) orders that $Version took. These have a wrong tax:"
    $tax = @{ Name = 'Tax'; Expression = { (ConvertFrom-Json $_.ResponseBody).tax } }
    $wrong | Format-Table Node, Target, RequestBody, $tax | Out-String -Width 100 -Stream | Write-ShopNote -Demo $Demo
    $repaired = $wrong | Repair-AppWrite -Confirm:$false | Measure-Object Repaired -Sum
    Write-Done -Demo $Demo "Repair-AppWrite has repaired $($repaired.Sum) orders"
    $wrong | ForEach-Object { "$($_.Node) $($_.Target)" }
}

function Write-ShopNote {
    param([pscustomobject] $Demo, [Parameter(ValueFromPipeline)] [psobject] $Line)
    process { if ("$Line") { Write-Done -Demo $Demo "  $Line" } }
}
