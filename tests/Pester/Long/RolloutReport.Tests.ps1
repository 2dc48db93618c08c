# The events and the report of a real rollback: nginx responds with 500.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    Import-Module (Get-RepositoryScript 'demo/VersionManager.Demo.psm1')
    Import-Module (Get-RepositoryFile 'bench/rollout/VersionManager.Rollout.psm1')
}

Describe 'A rolled-back rollout' -Tag Long {
    BeforeAll {
        $demo = New-Demo -Application nginx -Nodes 2 -TimeoutSeconds 120 -Json $true -Artifacts "$PSScriptRoot/../../../out"
        Start-ShopFleet -Demo $demo
        $operator, $env:VM_OPERATOR = $env:VM_OPERATOR, "Zo`u{eb} <ci>"
        try { $null = Test-BadRelease -Demo $demo -Fault errors }
        finally { $env:VM_OPERATOR = $operator }
    }

    AfterAll { Close-Demo $demo }

    It 'has events that say who did what' {
        $events = Get-AppEvent -Node $demo.VmNodes -RolloutId (Get-AppRollout shop -Node $demo.VmNodes).Id

        $end = $events | Where-Object Message -Like 'Rolled back:*'
        $end.Operator | Should -BeExactly "Zo`u{eb} <ci>"
        $end.User | Should -BeLike '*root'
        $end.Nodes | Should -Be $demo.VmNodes.Name
        ($events | Where-Object Kind -EQ Started).Nodes | Should -Be $demo.VmNodes[0].Name
    }

    It 'has a report with the errors of each version' {
        $page = Export-VmReport shop "$TestDrive/report.html" -Node $demo.VmNodes | Get-Content -Raw

        $page | Should -BeLike '*Rolled back*1 of 2*</i>1.0*<td>0%*</i>2.0*<td>100%*Canary*Wave 1*id="gates"*Failed*'
    }
}
