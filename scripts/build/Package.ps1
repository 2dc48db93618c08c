# Packages and installs the built module. Dot-source it after Steps.ps1, in the checkout's root; it uses build.ps1's $out.

. (Join-Path $PSScriptRoot 'Companion.ps1')
. (Join-Path $PSScriptRoot 'Debian.ps1')
. (Join-Path $PSScriptRoot 'Dependencies.ps1')
. (Join-Path $PSScriptRoot 'Manual.ps1')

function Get-ModuleVersion {
    (Import-PowerShellDataFile VersionManager.psd1).ModuleVersion
}

# Copies the module with its licence, its manual and the files that the guides use to a new folder.
function Copy-BuiltModule {
    param([string] $Destination)
    $null = [IO.Directory]::CreateDirectory((Split-Path $Destination))
    Copy-Item -LiteralPath (Join-Path $out 'module/VersionManager') -Destination $Destination -Recurse
    Copy-Item LICENSE -Destination $Destination
    Copy-Manual -Destination $Destination
}

# Replaces a folder's content with the packages, the SBOM and their checksums. The folder is a PSResourceGet repository.
function New-ModulePackage {
    param([string] $Destination)
    if (Test-Path -LiteralPath $Destination) { Remove-Item -LiteralPath $Destination -Recurse }
    $version = Get-ModuleVersion
    $module = Join-Path $Destination 'VersionManager'
    Copy-BuiltModule -Destination $module
    $sbom = Join-Path $Destination "VersionManager.$version.cdx.json"
    Write-Sbom -Path $sbom -Version $version
    $notices = Join-Path $module 'THIRD-PARTY-NOTICES.txt'
    Format-ThirdPartyNotice -Sbom $sbom | Set-Content -LiteralPath $notices
    if (Get-Command dpkg-deb -ErrorAction Ignore) {
        Get-NodeBuild | ForEach-Object { New-DebianPackage $_ -Version $version -Notices $notices -Destination $Destination }
    }
    else { Write-Warning 'No .deb is made, because dpkg-deb is not installed.' }
    Compress-PSResource -Path $module -DestinationPath $Destination -ErrorAction Stop
    Remove-Item -LiteralPath $module -Recurse
    New-CompanionPackage -Destination $Destination -Version $version
    # Under this name, the recipes' program upgrades Compose projects.
    foreach ($runtime in Get-BuiltRuntime) {
        Copy-Item (Join-Path $out (Get-NodeProgramFolder $runtime) 'vmrecipe') (Join-Path $Destination "vmcompose-$runtime")
    }

    $sums = Get-ChildItem -LiteralPath $Destination | Get-FileHash |
        ForEach-Object { "$($_.Hash.ToLowerInvariant())  $(Split-Path $_.Path -Leaf)" }
    Set-Content -LiteralPath (Join-Path $Destination 'SHA256SUMS') -Value $sums
}

# Installs the module where Install-PSResource -Scope CurrentUser would, and returns that folder.
function Install-BuiltModule {
    $data = [Environment]::GetFolderPath('LocalApplicationData', 'Create')
    $target = Join-Path $data 'powershell/Modules/VersionManager' (Get-ModuleVersion)
    # Renamed last, so that an interrupted copy leaves the installed module as it is.
    $partial = "$target.partial"
    if (Test-Path -LiteralPath $partial) { Remove-Item -LiteralPath $partial -Recurse -Force }
    Copy-BuiltModule -Destination $partial
    if (Test-Path -LiteralPath $target) { Remove-Item -LiteralPath $target -Recurse -Force }
    [IO.Directory]::Move($partial, $target)
    Install-CompanionModule -Modules (Join-Path $data 'powershell/Modules') -Version (Get-ModuleVersion)
    $target
}
