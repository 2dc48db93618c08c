# Deploys a web application on a testbed through its driver (see README.md).

function Start-WebFleet {
    param([pscustomobject] $Demo)
    # Preference variables are per module.
    $script:ProgressPreference = $script:WarningPreference = $Demo.Json ? 'SilentlyContinue' : 'Continue'
    Import-Module (Get-DemoArtifact -Demo $Demo -Path 'module/VersionManager/VersionManager.psd1')
    Start-DemoTestbed -Demo $Demo
    Install-DemoDaemon -Demo $Demo
    $null = Invoke-WebDriver -Demo $Demo -Step InitializeFleet -Optional
}

function New-WebRelease {
    param([pscustomobject] $Demo, [version] $Version, [switch] $WithoutStrategy)
    $tree = (New-Item -ItemType Directory -Path (Join-Path $Demo.Folder "$Version")).FullName
    $parameters = Invoke-WebDriver -Demo $Demo -Step GetRelease -With @{ Version = $Version; Tree = $tree }
    $parameters.Gateway = @{ listen = 'tcp/8080'; upstream = 8000 }
    if ($WithoutStrategy) { $parameters.FanOut = $true } else { $parameters.Strategy = 'Single' }
    New-AppRelease $tree $Demo.Application $Version -SigningKey $Demo.SigningKey @parameters
}

# Upgrades the first node, and then lets the others fetch the release from it. Schema migrations therefore never run concurrently.
function Publish-WebRelease {
    param([pscustomobject] $Demo, [psobject] $Release)
    $first, $others = $Demo.VmNodes
    $null = $Release | Publish-AppVersion -Node $first | Wait-AppUpgrade -TimeoutSec $Demo.TimeoutSeconds
    if ($others) {
        # nginx's volume has only its host's log, which no client reads.
        $null = Sync-AppVersion $Demo.Application $Release.Version -Node $others -Source $first.Name -Accept FolderPerHost
    }
    Wait-FleetVersion -Demo $Demo -Version $Release.Version
    Write-Done -Demo $Demo "Release $($Release.Version) serves on every node"
}

function Set-WebSecret {
    [Diagnostics.CodeAnalysis.SuppressMessage('PSAvoidUsingConvertToSecureStringWithPlainText', '',
        Justification = 'The values are generated for one run.')]
    param([pscustomobject] $Demo, [string] $Name, [string] $Value)
    $null = Set-AppSetting $Demo.Application $Name -Secret (ConvertTo-SecureString $Value -AsPlainText) -Node $Demo.VmNodes
}
