# The cutover scenario on an imported etcd cluster that requires certificates of clients and peers.

function Get-EtcdTlsScenario {
    $scenario = $script:cutoverScenario.Clone()
    # That plan suits any imported release.
    $scenario.Deploy, $scenario.Plan = 'Start-GatedEtcd', 'New-PatroniPlan'
    $scenario + @{ Systemd = $true; IntervalMilliseconds = 100 }
}

function Start-GatedEtcd {
    param([pscustomobject] $Fleet)
    $demo = $Fleet.Demo
    $demo.Driver.Topology, $demo.Driver.Imports = 'tls', $true
    $limit = [timespan]::FromSeconds(20 * $Fleet.TimeoutFactor)
    $Fleet | Add-Member @{ MaxPause = $limit; Timeout = $limit + $limit }
    Initialize-CutoverFleet -Demo $demo
    Invoke-HostScript -Node $demo.Hosts -Path "$PSScriptRoot/../use-disk.sh" -Variable @{ PROGRAM = 'etcd' }
    $unit = VersionManager.Cutover\Start-HostService -Demo $demo -Megabytes 1
    Invoke-Tool sync --file-system @($demo.Hosts.Folder | Join-Path -ChildPath 'var/lib/vmproxy')
    $release = @{ Version = '1.0'; Recipe = 'etcd'; Path = Join-Path $demo.Folder '1.0'; SigningKey = $demo.SigningKey }
    Import-AppVersion $demo.Application @release -Unit $unit -Node $demo.VmNodes -Force -WarningAction Ignore 6>$null
    $parameters = Add-HookGate -Demo $demo -Parameters (Initialize-CutoverRelease -Demo $demo -Version 2.0)
    Publish-StandbyRelease -Demo $demo -Release (New-AppRelease @parameters)
}
