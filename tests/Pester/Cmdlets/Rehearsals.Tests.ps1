# Test-AppRelease -Rehearse against fake nodes. Recipes/Rehearsal.Tests.ps1 runs it on a real one.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode
    $folder = (New-Item -ItemType Directory "$TestDrive/release").FullName
    $null = New-FakeDaemonFile "$folder/run"
    $null = New-AppRelease $folder db 2.0 run -ErrorAction Stop
}

AfterAll { Stop-FakeNode $node }

Describe 'A rehearsal' -Tag Unit {
    BeforeEach { Reset-FakeNode $node }

    It 'reports what the node measured, and removes the shadow' {
        Set-FakeShadow $node db @{ migrationMilliseconds = 1500; pauseMilliseconds = 80; diskBytes = 4096 }

        $result = Get-VmNode $node.name | Test-AppRelease $folder -Rehearse -ErrorAction Stop

        $result.Passed, $result.Duration.TotalSeconds, $result.EstimatedPause.TotalMilliseconds, $result.DiskBytes |
            Should -Be $true, 1.5, 80, 4096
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

    It 'is not started for a path from the pipeline' {
        $folder | Test-AppRelease -Quiet | Should -BeTrue
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }
}
