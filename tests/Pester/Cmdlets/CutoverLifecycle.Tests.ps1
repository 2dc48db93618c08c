# Publishing, waiting for, rolling back and stopping versions with the cutover strategy.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $names = $nodes.name

    # The last path segment of each request that changes something other than the rollout lock.
    function Get-Change([object[]] $Node = $nodes) {
        Get-FakeRequest $Node -Changing | ForEach-Object { $_.line -replace '.*/' } | Where-Object { $_ -notlike 'lock*' }
    }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Publish-AppVersion of a cutover release' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeCutover $nodes
        foreach ($n in 1, 2) { Set-FakeAnswer $nodes[$n - 1] 'GET /v1/node' (New-FakeNodeInfo "192.0.2.$n" -FleetKey a1) }
        Set-FakeAnswer $nodes 'POST /v1/releases' '{"application":"web","version":"2.0","missing":[]}'
        $null = New-AppRelease $TestDrive web 2.0 /bin/db -State /data -Strategy Cutover -MigrateHook /bin/cp -Clustered -Force
    }

    It 'tells each node the members first, and does not warn' {
        $null = $names | Publish-AppVersion $TestDrive -WarningAction Stop
        foreach ($node in $nodes) {
            Get-Change $node | Should -Be members, releases, commit
            (ConvertFrom-Json (Get-FakeRequest $node -Like '*/members').body).members | Should -Be 192.0.2.1, 192.0.2.2
        }
    }

    It 'does not publish to a node that could not store the members' {
        Set-FakeAnswer $nodes[1] 'POST /v1/traffic/web/members' (New-FakeProblem DiskFull 'Full.')
        Assert-OneError DiskFull Publish-AppVersion { $names | Publish-AppVersion $TestDrive }
        Get-Change $nodes[1] | Should -Be members
    }
}

Describe 'An upgrade that waits' -Tag Unit {
    It 'for <Command> ends Wait-AppUpgrade, and the view says so' -ForEach @(
        @{ State = 'Waiting'; Command = 'Switch-AppVersion' }, @{ State = 'Succeeded'; Command = 'Start-StateMigration' }
    ) {
        Set-FakeAnswer $nodes 'GET /v1/upgrades' (New-FakeList upgrades @{ state = $State; awaitsOperator = $true })
        $upgrade, $advice = Wait-AppUpgrade web 2.0 -Node $names[0] -ErrorAction Stop 6>&1

        $upgrade.State | Should -Be $State
        "$advice" | Should -BeLike "*$Command web 2.0*"
        "$($upgrade | Format-AtWidth 160)" | Should -Match "2.0 +Waiting .*operator.*$Command"
    }

    It 'for a member is not a failure' {
        Set-FakeAnswer $nodes 'GET /v1/upgrades' @(
            New-FakeList upgrades @{ state = 'Waiting'; reason = 'Waiting for 192.0.2.2.' }
            New-FakeList upgrades @{}
        )
        (Wait-AppUpgrade web 2.0 -Node $names[0] -ErrorAction Stop).State | Should -Be Succeeded
    }
}

Describe 'Stop-StateMigration in a cluster' -Tag Unit {
    BeforeAll { Set-FakeAnswer $nodes[1] 'DELETE /v1/migrations/web' (New-FakeProblem NotFound 'None.' 404) }

    It 'accepts that another member has aborted the cutover' {
        Set-FakeCutover $nodes -Clustered -Before @{ cutover = New-FakeCutover @{ state = 'Aborted'; reason = 'Cancelled.' } }
        $names | Stop-StateMigration web 2>&1 | Should -BeNullOrEmpty
    }

    It 'fails if the cutover is committed' {
        Set-FakeCutover $nodes -Clustered -From '2.0' -Before @{ cutover = New-FakeCutover }
        Assert-OneError NotFound Stop-StateMigration { $names | Stop-StateMigration web }
    }
}

Describe 'Undo-AppUpgrade after a cutover' -Tag Unit {
    BeforeAll { $undo = @{ Application = 'web'; Node = $names; Force = $true; WarningAction = 'Ignore' } }
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeCutover $nodes -From '2.0' -To '1.0'
        Set-FakeAnswer $nodes 'POST /v1/versions/web/rollback' '{"application":"web","from":"2.0","to":"1.0"}'
    }

    It 'switches back and then withdraws; -Force accepts no data loss' {
        (Undo-AppUpgrade @undo -MaxPause 2).Pause.TotalMilliseconds | Should -Be 120, 120

        Get-Change | Should -Be switch, rollback, switch, rollback
        $request = ConvertFrom-Json (Get-FakeRequest $nodes[0] -Like '*/switch').body
        $request.version, $request.maxPauseMilliseconds, $request.acceptDataLoss | Should -Be '1.0', 2000, $false
    }

    It 'switches a cluster with one request' {
        Set-FakeCutover $nodes -From '2.0' -To '1.0' -Clustered
        $null = Undo-AppUpgrade @undo -AcceptDataLoss -SkipMigration

        Get-Change | Should -Be switch, rollback, rollback
        $request = ConvertFrom-Json (Get-FakeRequest $nodes -Like '*/switch').body
        $request.acceptDataLoss, $request.skipMigration | Should -Be $true, $true
    }

    It 'shows the cutovers and the withdrawal in one prompt' {
        $result = Invoke-InSession { param($names) $names | Undo-AppUpgrade web } -ArgumentList (, $names) -Answer No
        $result.Questions | Should -BeLike "*from 2.0 to 1.0 on $($names[0])*on $($names[1])*Then stop web 2.0 and withdraw*"
        Get-Change | Should -BeNullOrEmpty
    }

    It 'changes nothing if one plan fails' {
        Set-FakeAnswer $nodes[1] 'POST /v1/traffic/web/plan' (New-FakeProblem DataLossNotAccepted 'No reverse hook.')
        Assert-OneError DataLossNotAccepted Undo-AppUpgrade { Undo-AppUpgrade @undo }
        Get-Change | Should -BeNullOrEmpty
    }

    It 'withdraws nowhere if one cutover is aborted' {
        $aborted = New-FakeList traffic @{ active = '2.0'; cutover = New-FakeCutover @{ state = 'Aborted' } }
        Set-FakeCutover $nodes[0] -From '2.0' -To '1.0' -After $aborted
        Assert-OneError CutoverAborted Undo-AppUpgrade { Undo-AppUpgrade @undo }
        Get-Change | Should -Be switch, switch
    }

    It 'is blocked by a node that cannot be queried until it is excluded' {
        Set-FakeAnswer $nodes[1] 'GET /v1/node' 'garbage'
        Assert-OneError ProtocolError Undo-AppUpgrade { Undo-AppUpgrade @undo }
        Get-Change | Should -BeNullOrEmpty
        (Undo-AppUpgrade @undo -Exclude $names[1]).Node | Should -Be $names[0]
    }

    It 'withdraws only after a running cutover to the version is cancelled' {
        Set-FakeCutover $nodes -Before @{ cutover = New-FakeCutover @{ state = 'Running' } }
        Set-FakeAnswer $nodes[1] 'DELETE /v1/upgrades/web/2.0' (New-FakeProblem CutoverInProgress 'Too late.'), '{}'

        Assert-OneError CutoverInProgress Undo-AppUpgrade { Undo-AppUpgrade @undo }
        Get-Change | Should -Not -Contain rollback
        (Undo-AppUpgrade @undo).To | Should -Be '1.0', '1.0'
    }
}

Describe 'Stop-AppVersion after a cutover' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeCutover $nodes -From '2.0'
        Set-FakeAnswer $nodes 'POST /v1/versions/web/1.0/stop' $null -Then @{
            'GET /v1/versions' = New-FakeList versions @{ state = 'Obsolete' }
        }
    }

    It 'stops a stale version that is <_> without a drain or a warning' -ForEach 'Running', 'Failed' {
        Set-FakeAnswer $nodes 'GET /v1/versions' (New-FakeList versions @{ state = $_; role = 'Stale' }, @{ version = '2.0' })
        Set-FakeAnswer $nodes 'GET /v1/usage' (New-FakeList usage @{})
        "$(Get-AppVersion web 1.0 -Node $names | Format-AtWidth 80)" | Should -Match "$_ +Stale"

        $result = Invoke-InSession { param($names) $names | Stop-AppVersion web 1.0 } -ArgumentList (, $names) -Answer Yes

        $result.Warnings | Should -BeNullOrEmpty
        $result.Questions | Should -BeLike '*Stop web 1.0, mark it obsolete*'
        Get-Change | Should -Be stop, stop
    }

    It 'stops the last version only with consent' {
        Set-FakeCutover $nodes
        Set-FakeAnswer $nodes 'GET /v1/versions' (New-FakeList versions @{})
        Assert-OneError CutoverRequired Stop-AppVersion { $names | Stop-AppVersion web 1.0 -Force }
        ($names | Stop-AppVersion web 1.0 -Force -Accept StopsApplication).State | Should -Be Obsolete, Obsolete
    }
}
