# Nodes lose their unflushed writes: under a client, in a cutover and in an import. The steps are in the folder PowerCuts.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule
    $suite = Import-Module (Get-RepositoryFile 'tests/Faults/VersionManager.Faults.psm1') -PassThru

    # Runs one seed of the fault suite. Returns what it prints, and last whether it passed.
    function Invoke-Seed([string] $Application, [string] $Fault, [int] $Seed, [hashtable] $With) {
        $artifacts = (Resolve-Path "$PSScriptRoot/../../../out").Path
        Invoke-FaultSuite -Application $Application -Fault $Fault -Seed $Seed -Count 1 -RunsPerFleet 1 -Artifacts $artifacts `
            -TimeoutFactor 2 @With 6>&1 | ForEach-Object { "$_" } | Out-String
    }
}

AfterAll { Remove-Module $suite }

foreach ($part in 'Disks', 'Cutovers', 'Handovers') {
    Describe $part -Tag DataSafety { . "$PSScriptRoot/PowerCuts/$part.ps1" }
}
