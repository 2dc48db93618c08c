# Comparisons with real shadows of the demo's shop, under load.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
}

Describe 'The shop demo' -Tag Long {
    It 'stops the faulty release, passes the correct one and repairs the wrong orders' {
        $log = Join-Path $TestDrive 'errors.log'
        $demo = Get-RepositoryScript 'Start-Demo.ps1'

        $output = & (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -File $demo -Application shop -Json 2>$log

        $LASTEXITCODE | Should -Be 0 -Because (@(Get-Content $log) + $output -join "`n")
        ($output | ConvertFrom-Json).Rollouts.State | Should -Be RolledBack, Completed, Completed
        Get-Content (Get-BuiltFile 'demo/shop/rollout.html') -Raw | Should -BeLike '*id="comparison"*Different*>$.tax</code>*'
    }
}

Describe 'A shop under load' -Tag Long {
    BeforeAll {
        Import-Module (Get-RepositoryScript 'demo/VersionManager.Demo.psm1')
        Import-Module (Get-RepositoryScript 'shop/VersionManager.Shop.psm1')
        $out = Get-BuiltFile '.'
        $demo = New-Demo -Application shop -Nodes 1 -Isolation namespace -TimeoutSeconds 120 -Json $true -Artifacts $out
        Start-Shop -Demo $demo -Pause 20
        $node = $demo.VmNodes[0]

        function New-MisbehavingRelease([version] $Version, [string] $Fault) {
            $changes = "$TestDrive/$Version"
            Copy-Item "$PSScriptRoot/shadow" $changes -Recurse
            Set-Content "$changes/fault" $Fault
            New-ShopRelease -Demo $demo -Version $Version -Changes $changes
        }

        function Assert-Customer {
            Wait-Customer -Demo $demo -Orders 25
            $stage = Measure-ShopStage -Demo $demo -Stage test -Active 1.0
            Assert-History -Report $stage
            $stage.Failed, $stage.WrongResponses, $stage.LostOrders, $stage.WrongOrders.Count | Should -Be 0, 0, 0, 0
            $stage.Versions | Should -Be '1.0'
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    AfterEach { Get-AppShadow shop -Node $node | Remove-AppShadow -Force }

    It 'fails no request when its shadow <Fault>' -ForEach @(
        @{ Fault = 'hangs'; Version = '2.0' }
        @{ Fault = 'floods'; Version = '2.1' }
    ) {
        $null = New-MisbehavingRelease $Version $Fault | Publish-AppVersion -Node $node -Shadow -ErrorAction Stop

        $result = Compare-AppVersion shop -Node $node -MinimumSample 20 -DurationSec 15 -SampleTimeoutSec 0 -ErrorAction Stop

        $result.Verdict | Should -Not -Be Same
        $result.Differing + $result.DroppedWrites | Should -BeGreaterThan 0
        Assert-Customer
    }

    It 'fails no request when its shadow crashes, and rolls back' {
        $release = New-MisbehavingRelease 2.2 crashes

        { Invoke-AppUpgrade $release.Path -Node $node -Compare 6>$null } | Should -Throw '*crashed*' -ErrorId 'RolloutFailed,*'

        Get-AppShadow shop -Node $node | Should -BeNullOrEmpty
        Assert-Customer
    }

    It 'rolls back a release whose rehearsal fails' {
        $changes = New-Item -ItemType Directory "$TestDrive/broken"
        Copy-Item (Get-RepositoryFile 'samples/Shop/app/copy.sh') $changes
        Set-Content "$changes/copy.sh" '#!/bin/sh', 'echo no such column; exit 1'
        $release = New-ShopRelease -Demo $demo -Version 2.3 -Changes $changes

        { Invoke-AppUpgrade $release.Path -Node $node -Rehearse 6>$null } |
            Should -Throw '*Rehearsal*no such column*' -ErrorId 'RolloutFailed,*'
        Assert-Customer
    }

    It 'pauses after too small a sample, and repeats the comparison without the release folder' {
        $release = New-ShopRelease -Demo $demo -Version 2.4
        $brief = @{ Compare = $true; CompareSample = 1000000; CompareSec = 1; CompareTimeoutSec = 0 }

        { Invoke-AppUpgrade $release.Path -Node $node @brief 6>$null } | Should -Throw '*too small*' -ErrorId 'RolloutPaused,*'
        Remove-Item $release.Path -Recurse
        { Resume-AppRollout shop -Node $node 6>$null } | Should -Throw '*too small*' -ErrorId 'RolloutPaused,*'

        (Get-AppEvent shop 2.4 -Node $node -Kind Gate).Message -like 'Comparison gate is inconclusive*' | Should -HaveCount 2
        Get-AppShadow shop -Node $node | Should -BeNullOrEmpty
        (Stop-AppRollout shop -Node $node -Confirm:$false 6>$null).State | Should -Be RolledBack
        Assert-Customer
    }
}
