# Testbed hosts with a Docker engine and stand-ins for the official PostgreSQL images, for the tests and benchmarks of vmcompose.

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../cutover/VersionManager.Cutover.psm1')

# Outside the checkout, where testbed hosts see it.
$script:Cache = '/opt/versionmanager-demo'

function Install-Program {
    param([string] $Package)
    $prefix = Join-Path $script:Cache ($Package -replace '=', '-')
    $null = Invoke-Tool (Join-Path $PSScriptRoot '../cutover/install-conda-package.sh') $Package $prefix
    Join-Path $prefix 'bin'
}

# Returns the archive of an image, which is made once for each state of these scripts.
function Get-ImageArchive {
    param([string] $Tag)
    $scripts = Get-Content -Raw "$PSScriptRoot/*" -Exclude *.psm1, start-docker.sh
    $hash = [Convert]::ToHexString([Security.Cryptography.SHA256]::HashData([Text.Encoding]::UTF8.GetBytes("$scripts")))
    $archive = Join-Path (New-Item "$script:Cache/images-$($hash.Substring(0, 8))" -ItemType Directory -Force) "$Tag.tar"
    if (Test-Path $archive) { return $archive }
    $source = switch ($Tag) {
        '15-alpine' { 'alpine', 'bookworm', '15' }
        '17-alpine' { 'alpine', 'trixie', '17' }
        (Get-DebianPostgresqlVersion) { 'debian', (Get-ProgramFolder postgresql 1.0) }
        default { 'debian', (Install-Program "postgresql=$Tag") }
    }
    $null = Invoke-Tool (Join-Path $PSScriptRoot 'make-image.sh') $archive @source
    $archive
}

# Returns a new testbed's only host. It has the images postgres:TAG, and vmcompose on its PATH.
function New-DockerHost {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [string] $Name,
        [string[]] $Tag,
        [hashtable] $Testbed = @{},
        [string] $Program = "$PSScriptRoot/../../out/vmproxy/vmrecipe"
    )
    if (-not $PSCmdlet.ShouldProcess($Name)) { return }
    $variables = @{
        ARCHIVES  = ($Tag | ForEach-Object { Get-ImageArchive $_ }) -join ' '
        COMPOSE   = Join-Path (Install-Program 'docker-compose=2') 'docker-compose'
        VMCOMPOSE = '/tmp/vmcompose'
    }
    $machine = New-VmTestbed $Name -Nodes 1 -Systemd -Temporary @Testbed
    # The host may not see the checkout.
    Copy-Item $Program "$($machine.Folder)/tmp/vmcompose"
    $null = Invoke-HostScript $machine "$PSScriptRoot/start-docker.sh" $variables
    $machine
}

Export-ModuleMember -Function New-DockerHost
