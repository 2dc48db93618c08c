# Lays out and packages the companion module VersionManager.Testbed. Package.ps1 dot-sources it.

# Copies the module to a new folder. Its manifest exports only the functions in commands/, and requires VersionManager.
function Copy-CompanionModule {
    param([string] $Destination, [string] $Version)
    $null = [IO.Directory]::CreateDirectory((Split-Path $Destination))
    Copy-Item module/testbed -Destination $Destination -Recurse
    Copy-Item LICENSE -Destination $Destination
    $product = Import-PowerShellDataFile VersionManager.psd1
    $manifest = Import-PowerShellDataFile module/testbed/VersionManager.Testbed.psd1
    $manifest.ModuleVersion = $Version
    $manifest.FunctionsToExport = (Get-ChildItem module/testbed/commands -Filter *.ps1).BaseName
    $manifest += @{
        RequiredModules      = @(@{ ModuleName = 'VersionManager'; ModuleVersion = $Version })
        CompatiblePSEditions = $product.CompatiblePSEditions
        CompanyName          = $product.CompanyName
        Copyright            = $product.Copyright
        LicenseUri           = $product.PrivateData.PSData.LicenseUri
        Tags                 = 'upgrade', 'testing', 'pester', 'linux'
    }
    New-ModuleManifest -Path (Join-Path $Destination VersionManager.Testbed.psd1) @manifest
}

# Adds the module's .nupkg to a folder.
function New-CompanionPackage {
    param([string] $Destination, [string] $Version)
    $module = Join-Path $Destination VersionManager.Testbed
    Copy-CompanionModule -Destination $module -Version $Version
    # The validation would need VersionManager to be installed on the build machine.
    Compress-PSResource -Path $module -DestinationPath $Destination -SkipModuleManifestValidate -ErrorAction Stop
    Remove-Item -LiteralPath $module -Recurse
}

# Installs the module into a folder of PSModulePath, in place of one with the same version.
function Install-CompanionModule {
    param([string] $Modules, [string] $Version)
    $target = Join-Path $Modules VersionManager.Testbed $Version
    # Renamed last, so that an interrupted copy leaves the installed module as it is.
    $partial = "$target.partial"
    if (Test-Path -LiteralPath $partial) { Remove-Item -LiteralPath $partial -Recurse -Force }
    Copy-CompanionModule -Destination $partial -Version $Version
    if (Test-Path -LiteralPath $target) { Remove-Item -LiteralPath $target -Recurse -Force }
    [IO.Directory]::Move($partial, $target)
}
