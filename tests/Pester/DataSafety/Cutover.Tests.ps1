# Three nodes rehearse and switch applications, most of them with hooks of their own. The steps are in the folder Cutover.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes = $fleet.Nodes
    $node, $address = $nodes[0], $fleet.Hosts[0].Address
    $journal = Get-Content "$PSScriptRoot/Cutover/journal.sh" -Raw

    function Publish-Standby([string] $Release, [string[]] $On) {
        $null = Publish-AppVersion $Release -Node $On | Wait-AppUpgrade -TimeoutSec 180 -ErrorAction Stop 6>$null
    }

    function Publish-Cache([string] $Application, [string] $Version, [int] $Port, [string[]] $On, [hashtable] $Hook = @{}) {
        $with = @{ Recipe = 'redis'; Port = "tcp/$Port"; Environment = @{ REDIS_PORT = "$Port" }; MigrationStart = 'Manual' }
        $files = @{ 'notes.txt' = $Version; 'redis.conf' = "protected-mode no`n" }
        Publish-Standby (New-TestRelease $Application $Version $files ($with + $Hook)) $On
    }
}

foreach ($part in 'Rehearsal', 'Cmdlets', 'StateFolders', 'FaultyHooks', 'HookServer', 'Gateway') {
    Describe $part -Tag DataSafety { . "$PSScriptRoot/Cutover/$part.ps1" }
}
Describe 'Fence' -Tag DataSafety, CI { . "$PSScriptRoot/Cutover/Fence.ps1" }
