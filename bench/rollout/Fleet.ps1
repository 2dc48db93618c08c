# The testbed and the releases of the application 'shop'.

function Start-ShopFleet {
    param([pscustomobject] $Demo)
    # The order logs are state that is deliberately not migrated, which every rollout would warn about.
    $script:ProgressPreference = $script:WarningPreference = 'SilentlyContinue'
    Import-Module (Get-DemoArtifact -Demo $Demo -Path 'module/VersionManager/VersionManager.psd1')
    Start-DemoTestbed -Demo $Demo
    Install-DemoDaemon -Demo $Demo
    $Demo.Driver = @{ Releases = 0; Loads = 0; Stable = '1.0' }
    $null = New-ShopRelease -Demo $Demo | Publish-AppVersion -Node $Demo.VmNodes -Accept FolderPerHost 3>$null |
        Wait-AppUpgrade -TimeoutSec 300
}

function Write-ShopConfiguration {
    param([string] $Path, [version] $Version, [string] $Orders, [string] $Fault)
    (Get-Content -Raw (Join-Path $PSScriptRoot 'app/nginx.conf')).
        Replace('@VERSION@', "$Version").
        Replace('@ORDERS@', $Orders).
        Replace('@STATUS@', $Fault -eq 'errors' ? '500' : '201').
        Replace('@SECONDS@', $Fault -eq 'slow' ? '0.05' : '0.005') | Set-Content $Path
}

# Makes the next version.
function New-ShopRelease {
    param([pscustomobject] $Demo, [ValidateSet('none', 'crash', 'errors', 'slow')] [string] $Fault = 'none')
    $version = [version]::new(++$Demo.Driver.Releases, 0)
    $tree = Join-Path $Demo.Folder "$version"
    Copy-Item (Join-Path $PSScriptRoot 'app') $tree -Recurse
    Write-ShopConfiguration -Path (Join-Path $tree 'nginx.conf') -Version $version -Orders /data/orders.log -Fault $Fault
    $release = @{
        Start = $Fault -eq 'crash' ? 'crash.sh' : 'start.sh'; Strategy = 'Single'; State = '/data'
        Gateway = @{ listen = 'tcp/8080'; upstream = 8000 }; SigningKey = $Demo.SigningKey
        # Each version has its own order log, which shows where the orders went.
        Environment = @{ ACCEPT_FINDINGS = 'Loss' }
    }
    New-AppRelease $tree shop $version @release
}

# The order logs of every version that has ever run on a node.
function Get-OrderLog {
    param([pscustomobject] $Node, [string] $Version = '*')
    Get-Item (Join-Path $Node.Folder "var/lib/vmproxy/guests/shop/$Version/state") -ErrorAction Ignore |
        Get-ChildItem -Recurse -Filter orders.log
}
