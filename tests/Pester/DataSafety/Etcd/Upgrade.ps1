# Upgrades the application kv, a single etcd member that was imported from a host.

Import-Module (Join-Path $PSScriptRoot '../../VersionManager.Testing')
Import-Module (Join-Path $PSScriptRoot '../../../../scripts/cutover/VersionManager.Cutover.psm1')
Import-TestedModule
$quiet = @{ Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore'; InformationAction = 'Ignore' }

function Invoke-Etcdctl([pscustomobject] $Machine, [string] $Arguments) {
    Invoke-Host $Machine "etcdctl --dial-timeout 60s --command-timeout 60s $Arguments"
}

# Publishes a copy of the imported release as version 9.0, which is etcd 3.3 if micromamba is installed.
function Publish-EtcdUpgrade([pscustomobject] $Machine, [string] $Imported, [hashtable] $With) {
    Copy-Item $Imported "$Imported-next" -Recurse
    # A testbed's data folder is a file system of its own, and an export only renames.
    $null = Invoke-Host $Machine 'mkdir /var/lib/kv-disk'
    $null = Set-AppFolder kv Disk /var/lib/kv-disk -Node $Machine.Name -ErrorAction Stop 3>$null
    $null = New-AppRelease "$Imported-next" kv 9.0 -Recipe etcd -User etcd -Force -MigrationStart Manual -MaxPause 0:01:30 @With `
        -Environment @{ ETCD_BIN = Get-ProgramFolder etcd 1.0 } | Publish-AppVersion -Node $Machine.Name
    $null = Wait-AppUpgrade kv 9.0 -Node $Machine.Name -TimeoutSeconds 180 -ErrorAction Stop 6>$null
}
