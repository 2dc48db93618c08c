# Invoke-DatabaseUpgrade after a reboot, while the daemon is still starting a version by itself.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode
    $busy = New-FakeProblem UpgradeInProgress 'An upgrade is under way.'

    function Invoke-Upgrade([hashtable] $With) {
        Invoke-InSession { param($name, $with) Invoke-DatabaseUpgrade $name -To 18 @with } -ArgumentList $node.name, $With
    }
}

AfterAll { Stop-FakeNode $node }

Describe 'Invoke-DatabaseUpgrade' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $node
        Set-FakeDatabaseUpgrade $node
    }

    It 'plans the export once the start has ended' {
        Set-FakeAnswer $node 'POST /v1/handovers/postgresql/plan' $busy, '{"version":"18.2"}'

        (Invoke-Upgrade @{ WhatIf = $true }).Errors | Should -BeNullOrEmpty

        Get-FakeRequest $node -Like 'POST */plan' | Should -HaveCount 2
    }

    It 'follows a start that is under way, and reports its result' {
        $copy = @{ application = 'postgresql'; version = '18.2' }
        $old = @{ application = 'postgresql'; version = '15.1' }
        Set-FakeAnswer $node 'GET /v1/traffic' (New-FakeList traffic @{ application = 'postgresql'; active = '15.1' })
        Set-FakeAnswer $node 'GET /v1/versions' (New-FakeList versions $old, ($copy + @{ state = 'Upgrading' }))
        Set-FakeAnswer $node 'POST /v1/folders/postgresql' '{"application":"postgresql","kind":"Disk","path":"/var/lib"}'
        Set-FakeAnswer $node 'POST /v1/guests' $busy
        Set-FakeAnswer $node 'GET /v1/upgrades' (New-FakeList upgrades ($copy + @{ state = 'Failed'; reason = 'initdb failed' }))

        "$((Invoke-Upgrade @{ KeepRollback = $true; Force = $true }).Errors)" | Should -BeLike '*initdb failed*'
    }
}
