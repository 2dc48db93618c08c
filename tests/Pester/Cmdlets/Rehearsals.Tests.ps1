# Test-AppRelease -Rehearse against fake nodes. DataSafety/Cutover/Rehearsal.ps1 runs it on a real one.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode
    $folder = (New-Item -ItemType Directory "$TestDrive/release").FullName
    $null = New-FakeDaemonFile "$folder/run"
    $null = New-AppRelease $folder db 2.0 run -ErrorAction Stop

    function New-MigratingRelease([hashtable] $With) {
        $path = (New-Item -ItemType Directory "$TestDrive/$(New-Guid)").FullName
        $null = New-FakeDaemonFile "$path/run"
        (New-AppRelease $path db 2.0 run -Port tcp/7300 -State /data -MigrateHook run @With -ErrorAction Stop).Path
    }
}

AfterAll { Stop-FakeNode $node }

Describe 'A rehearsal' -Tag Unit {
    BeforeEach { Reset-FakeNode $node }

    It 'reports what the node measured, and removes the shadow' {
        Set-FakeShadow $node db @{ migrationMilliseconds = 1500; pauseMilliseconds = 80; diskBytes = 4096 }

        $result = Get-VmNode $node.name | Test-AppRelease $folder -Rehearse -ErrorAction Stop

        $result.Passed, $result.Duration.TotalSeconds, $result.EstimatedPause.TotalMilliseconds, $result.DiskBytes |
            Should -Be $true, 1.5, 80, 4096
        $result | Out-String -Width 80 | Should -Match 'True +1.5 s +80 ms +0.0 MB'
        @(Get-FakeRequest $node -Like 'DELETE /v1/shadows/db*') | Should -HaveCount 1
    }

    It 'fails with the reason of <Cause>, and removes the shadow' -ForEach @(
        @{
            Cause = 'a hook'; Reason = '*phase Verify. 3 rows are missing'
            Shadow = @{ state = 'Failed'; phase = 'Verify'; failure = 'HookFailed'; reason = '3 rows are missing' }
        }
        @{ Cause = 'a check'; Reason = 'Check 1 failed. no orders'; Shadow = @{} }
    ) {
        Set-FakeShadow $node db $Shadow

        $result = Test-AppRelease $folder -Rehearse -Node $node.name -Check { throw 'no orders' } `
            -ErrorVariable errors -ErrorAction SilentlyContinue

        $result.Reason | Should -BeLike $Reason
        $errors.FullyQualifiedErrorId -like 'RehearsalFailed,*' | Should -HaveCount 1
        @(Get-FakeRequest $node -Like 'DELETE /v1/shadows/db*') | Should -HaveCount 1
    }

    It 'has Verified <Verified> with <Name>' -ForEach @(
        @{ Name = 'only a migrate hook'; Release = @{ Strategy = 'Cutover' }; Options = @{}; Verified = $false }
        @{ Name = 'a verify hook'; Release = @{ Strategy = 'Cutover'; VerifyHook = 'run' }; Options = @{}; Verified = $true }
        @{ Name = 'a check'; Release = @{}; Options = @{ Check = { $true } }; Verified = $true }
    ) {
        Set-FakeShadow $node db

        $result = Test-AppRelease (New-MigratingRelease $Release) -Rehearse -Node $node.name @Options `
            -ErrorAction Stop -WarningVariable warnings -WarningAction SilentlyContinue

        $result.Passed, $result.Verified | Should -Be $true, $Verified
        @($warnings -like '*nothing has verified the copy*') | Should -HaveCount ($Verified ? 0 : 1)
    }

    It 'returns what the hooks have compared, and warns about repairs' {
        Set-FakeShadow $node db @{ verification = @(New-FakeVerification @{ repaired = @('shop.a') }) }

        $result = Test-AppRelease (New-MigratingRelease @{ Strategy = 'Cutover' }) -Rehearse -Node $node.name `
            -WarningVariable warnings -WarningAction SilentlyContinue

        $result.Verification.Repaired | Should -Be shop.a
        @($warnings -like '*repaired: shop.a') | Should -HaveCount 1
    }

    It 'is refused if a shared database would leave the migration out' {
        $release = New-MigratingRelease @{ Strategy = 'Single' }

        $passed = Test-AppRelease $release -Rehearse -Node $node.name -AllowOutbound 10.0.0.5:5432 -Quiet `
            -ErrorVariable errors -ErrorAction SilentlyContinue

        $passed | Should -BeExactly $false
        $errors.FullyQualifiedErrorId | Should -BeLike 'PreflightFailed,*'
        "$errors" | Should -BeLike '*cannot be rehearsed*-AllowWrites*'
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }

    It 'is not started for a path from the pipeline' {
        $folder | Test-AppRelease -Quiet | Should -BeTrue
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }
}

Describe 'The options of a shadow' -Tag Unit {
    BeforeEach { Reset-FakeNode $node }

    It 'refuse <Options.Values> even with -WhatIf' -ForEach @(
        @{ Options = @{ AllowOutbound = '10.0.0.0/8:7077' }; Message = '*daemons use*' }
        @{ Options = @{ AllowOutbound = 'tcp/25' }; Message = '*hostPorts*' }
        @{ Options = @{ ShadowMemory = '512' }; Message = '*not an amount of memory*' }
    ) {
        { Publish-AppVersion $folder -Node $node.name -Shadow @Options -WhatIf -ErrorAction Stop } |
            Should -Throw $Message -ErrorId 'PreflightFailed,*'
    }

    It 'warn with -WhatIf that a shared database leaves the migration out' {
        $release = New-MigratingRelease @{ Strategy = 'Single' }

        $run = Invoke-InSession -ArgumentList $release, $node.name {
            Publish-AppVersion $args[0] -Node $args[1] -Shadow -AllowOutbound 10.0.0.5:5432 -WhatIf 3>&1
        }

        "$($run.Output)" | Should -BeLike '*is not migrated*'
    }

    It 'take <Memory> as a memory limit' -ForEach @(@{ Memory = 512MB }, @{ Memory = '512MB' }, @{ Memory = '512M' }) {
        Set-FakeShadow $node db

        $published = Publish-AppVersion $folder -Node $node.name -Shadow -ShadowMemory $Memory -ErrorAction Stop

        (Get-FakeRequest $node -Like 'POST *commit*').body | Should -Match '"memory":\s*"512M"'
        $published | Out-String | Should -Match 'MB +Shadow'
    }
}
