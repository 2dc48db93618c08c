# Deploys the shop. Each node is a shop of its own, with its own orders.

# Starts the nodes, version 1.0 and the customers.
function Start-Shop {
    param([pscustomobject] $Demo, [int] $Pause = 10)
    # Preference variables are per module.
    $script:ProgressPreference = $script:WarningPreference = $Demo.Json ? 'SilentlyContinue' : 'Continue'
    Import-Module (Get-DemoArtifact -Demo $Demo -Path 'module/VersionManager/VersionManager.psd1')
    Start-DemoTestbed -Demo $Demo
    Install-DemoDaemon -Demo $Demo
    $null = $Demo.VmNodes | Set-AppGateway shop -Journal
    $release = New-ShopRelease -Demo $Demo -Version 1.0
    $null = $release | Publish-AppVersion -Node $Demo.VmNodes | Wait-AppUpgrade -TimeoutSec $Demo.TimeoutSeconds
    Start-Customer -Demo $Demo -Pause $Pause
    Write-Done -Demo $Demo 'Release 1.0 takes orders on every node'
}

function New-ShopRelease {
    param(
        [pscustomobject] $Demo,
        [version] $Version,
        # A folder whose files replace those of the correct shop.
        [string] $Changes
    )
    $tree = Join-Path $Demo.Folder "$Version"
    Copy-Item (Join-Path $PSScriptRoot '../../samples/Shop/app') $tree -Recurse
    if ($Changes) { Copy-Item (Join-Path $Changes '*') $tree }
    $parameters = @{
        Start       = '/usr/bin/python3', '-B', 'shop.py'
        State       = '/var/lib/shop'
        Strategy    = 'Cutover'
        MaxPause    = 10
        Gateway     = @{ listen = 'tcp/8080'; upstream = 8000 }
        HealthHook  = '/usr/bin/curl', '-fsS', '--noproxy', '*', 'http://127.0.0.1:8001/health'
        MigrateHook = './copy.sh'
        ReverseHook = './copy.sh'
        RepairHook  = './repair.sh'
        SigningKey  = $Demo.SigningKey
    }
    New-AppRelease $tree shop $Version @parameters
}
