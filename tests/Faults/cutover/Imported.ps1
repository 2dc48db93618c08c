# The cutover scenario on replicated servers that are imported from the hosts.

# Settle names a function that waits until the servers have recovered from a fault.
function New-ImportScenario {
    param([string] $Topology, [string] $Settle)
    $scenario = $script:cutoverScenario.Clone()
    $scenario.Deploy, $scenario.Plan = 'Start-GatedImport', 'New-ImportedPlan'
    $scenario + @{ Systemd = $true; IntervalMilliseconds = 100; Topology = $Topology; Settle = $Settle; Settings = @{} }
}

function Start-GatedImport {
    param([pscustomobject] $Fleet)
    $demo = $Fleet.Demo
    $demo.Driver.Topology, $demo.Driver.Imports, $demo.Driver.Crashes = $Fleet.Scenario.Topology, $true, $true
    $limit = [timespan]::FromSeconds($Fleet.TimeoutFactor * ($demo.Application -eq 'redis' ? 8 : 20))
    $Fleet | Add-Member @{ MaxPause = $limit; Timeout = $limit + $limit }
    Initialize-CutoverFleet -Demo $demo
    Invoke-HostScript -Node $demo.Hosts -Path "$PSScriptRoot/../use-disk.sh" -Variable @{ PROGRAM = $demo.Recipe }
    $unit = VersionManager.Cutover\Start-HostService -Demo $demo -Megabytes 1
    if ($Fleet.Scenario['BeforeImport']) { & $Fleet.Scenario.BeforeImport $Fleet }
    Invoke-Tool sync --file-system @($demo.Hosts.Folder | Join-Path -ChildPath 'var/lib/vmproxy')
    $on = @{ Application = $demo.Application; Node = $demo.VmNodes; WarningAction = 'Ignore' }
    $older = @{ Recipe = $demo.Recipe; Path = Join-Path $demo.Folder '1.0'; SigningKey = $demo.SigningKey }
    Import-AppVersion @on @older -Version 1.0 -Unit $unit -Accept PatroniRulesIgnored -Force 6>$null
    foreach ($setting in $Fleet.Scenario.Settings.GetEnumerator()) { Set-AppSetting @on -Name $setting.Key -Value $setting.Value }
    Copy-Item $older.Path (Join-Path $demo.Folder '2.0') -Recurse
    $parameters = Add-HookGate -Demo $demo -Parameters (Initialize-CutoverRelease -Demo $demo -Version 2.0)
    Publish-StandbyRelease -Demo $demo -Release (New-AppRelease @parameters -Force)
    if ($Fleet.Scenario.Settle) { & $Fleet.Scenario.Settle $Fleet }
}

# The imported release has no gates around its own two hooks.
function New-ImportedPlan {
    param([pscustomobject] $Fleet, [int] $Seed, [string[]] $Fault)
    $run = New-CutoverPlan -Fleet $Fleet -Seed $Seed -Fault $Fault
    if (@{ fence = $run.From; activate = $run.To }[$run.Phase] -eq '1.0') { $run.From, $run.To = $run.To, $run.From }
    $run
}
