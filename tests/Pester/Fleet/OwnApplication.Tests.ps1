# The commands of docs/your-own-application.md, as they are written there, one block after another in a session of its own.
# A pooled client and a per-request client use each node meanwhile.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
    $testbed = "page-$PID"
    $hosts = & (Get-RepositoryScript 'New-Testbed.ps1') -Name $testbed -Nodes 3

    # What the workload functions need to know.
    $demo = [pscustomobject]@{
        Application = 'redis'; Hosts = $hosts; Folder = "$TestDrive"; TimeoutSeconds = 60; Driver = @{}; Client = $null
    }

    # Runs the next block, and returns its output.
    function Invoke-NextBlock {
        $output = @(Invoke-GuideBlock $guide)
        $demo.Driver.Password = $output[-1]
        $output
    }

    function Invoke-NextSwitch([string] $Stage) {
        Set-WorkloadStage -Demo $demo -Name $Stage -Switches 1
        Invoke-NextBlock
        Set-WorkloadStage -Demo $demo -Name "after $Stage"
        Wait-Workload -Demo $demo
    }

    $page = "$PSScriptRoot/../../../docs/your-own-application.md"
    $guide = Start-TestGuide -Path $page -Hosts $hosts -Folder $TestDrive -AfterEach '"$env:REDISCLI_AUTH"'
}

AfterAll {
    if ($guide) { $guide.Process.Kill() }
    if ($demo.Client) { $demo.Client.Process.Kill() }
    & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name $testbed
}

Describe 'docs/your-own-application.md' -Tag Recipes {
    It 'upgrades, rolls back and upgrades again without losing a write' {
        $guide.Blocks | Should -Be 7
        1..3 | ForEach-Object { Invoke-NextBlock } | Should -Contain OK
        Start-Workload -Demo $demo -Endpoint (Get-CutoverEndpoint $demo)
        Wait-Workload -Demo $demo

        (Invoke-NextBlock) -join ' ' | Should -BeLike '*Replicates to version 2.0*'
        Invoke-NextSwitch forward | Should -Contain "$(64MB)"
        Invoke-NextSwitch back | Should -Contain 'hello again'
        Invoke-NextSwitch 'forward again' | Should -Contain 'hello again'

        $report = Complete-Workload -Demo $demo
        Assert-History -Report $report
        ($report.Stages | Where-Object Stage -Match '^(before|after)').Servers -replace '.*maxmemory |\)' |
            Should -Be '256.00M', '64.00M', '256.00M', '1.00G'
    }
}
