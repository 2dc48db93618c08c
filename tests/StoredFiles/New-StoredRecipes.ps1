<#
.SYNOPSIS
    Runs each recipe of a build on a testbed, and archives its release and its data folder as fixtures for later builds.
.DESCRIPTION
    Version 1.0 is filled, switched to 2.0 and back, and stopped. NAME-recipes/RECIPE.tar.xz then has its folders 'release' and
    'state', and RECIPE.txt has what a client read from it. The recipes' program is left out. Run it as root in a new pwsh, with
    Debian's servers and micromamba.
.EXAMPLE
    pwsh tests/StoredFiles/New-StoredRecipes.ps1 -Build ./out -Name (git rev-parse --short=7 HEAD)
#>
[CmdletBinding()]
param(
    # The out folder of the build.
    [Parameter(Mandatory)] [string] $Build,
    # The release's name.
    [Parameter(Mandatory)] [string] $Name
)

$ErrorActionPreference = 'Stop'
$scratch = [IO.Directory]::CreateTempSubdirectory('vm-stored-').FullName
$env:XDG_DATA_HOME = $scratch
$env:VM_FLEET_KEY = "$scratch/fleet.pem"
Import-Module "$Build/module/VersionManager/VersionManager.psd1"
Import-Module "$PSScriptRoot/../../module/testbed/VersionManager.Testbed.psd1"
. "$PSScriptRoot/RecipeData.ps1"
$target = (New-Item -ItemType Directory "$PSScriptRoot/$Name-recipes" -Force).FullName
$machine = New-VmTestbed "stored-$Name" -Nodes 1 -Temporary
try {
    $node = $machine | Connect-VmNode
    $null = $node | Install-VmNode -DaemonPath "$Build/vmproxy/vmproxy"
    foreach ($recipe in $servers.Keys) {
        $server = $servers[$recipe]
        if ($server['Prepare']) { $null = Invoke-VmTestbedCommand $machine $server.Prepare }
        Set-StoredSetting $recipe $node
        $null = New-StoredRelease $recipe 1.0 "$scratch/$recipe/release" | Publish-AppVersion -Node $node | Wait-AppUpgrade
        Invoke-StoredClient $recipe $machine.Address fill
        $null = New-StoredRelease $recipe 2.0 "$scratch/$recipe/next" | Publish-AppVersion -Node $node | Wait-AppUpgrade
        foreach ($version in '2.0', '1.0') { $null = $node | Switch-AppVersion $recipe $version -MaxPause 0:01:00 }
        Invoke-StoredClient $recipe $machine.Address read | Set-Content "$target/$recipe.txt"
        foreach ($version in '2.0', '1.0') { $null = $node | Stop-AppVersion $recipe $version -DrainSec 0 -Force -Accept Access }

        $null = Invoke-VmTestbedCommand $machine "cp -a /var/lib/vmproxy/guests/$recipe/1.0/state /tmp/state"
        Invoke-Tool tar --create --sparse --sort=name --use-compress-program 'xz -9' --file "$target/$recipe.tar.xz" `
            --exclude vmrecipe --directory "$scratch/$recipe" release --directory "$($machine.Folder)/tmp" state
        $null = Invoke-VmTestbedCommand $machine 'rm -r /tmp/state'
    }
}
finally {
    Remove-VmTestbed "stored-$Name"
    Remove-Item $scratch -Recurse -Force
}
