# Switch-AppVersion and Get-AppTraffic on nodes that switch independently.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $node = $nodes[0]
    $committed = New-FakeList traffic @{ active = '2.0'; cutover = New-FakeCutover }
    $copying = New-FakeList traffic @{
        cutover = New-FakeCutover @{ state = 'Running'; phase = 'PreCopy'; lagBytes = 512; message = 'copying'; progress = 0.5 }
    }

    function Get-Switch { Get-FakeRequest $nodes -Like 'POST */switch' | ForEach-Object { ConvertFrom-Json $_.body } }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Switch-AppVersion' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeCutover $nodes
    }

    It 'only copies with -CopyOnly, and shows that the cutover waits' {
        $result = Switch-AppVersion web -Node $node.name -CopyOnly -InformationVariable said 6>$null

        $result.IsWaiting | Should -BeTrue
        Get-Switch | Should -BeNullOrEmpty
        "$said" | Should -Match 'Clients have not moved'
        $waiting = New-FakeCutover @{ state = 'Running'; phase = 'PreCopy'; isWaiting = $true; lagBytes = 512 }
        Set-FakeAnswer $node 'GET /v1/traffic' (New-FakeList traffic @{ cutover = $waiting })
        "$(Get-AppTraffic web -Node $node.name | Format-AtWidth 80)" | Should -Match 'Open +Waiting +Lag 512 B'
    }

    It 'switches each node to the newest running version, and returns the pause' {
        $results = $nodes.name | Switch-AppVersion web

        (Get-Switch).version | Should -Be '2.0', '2.0'
        $results.Node | Should -Be $nodes.name
        ($results[0].Pause, $results[0].HookTime, $results[0].DrainTime).TotalMilliseconds | Should -Be 120, 80, 15
        "$($results[0] | Format-AtWidth 80)" | Should -Match 'web +1.0 +2.0 +120 +80 +15'
    }

    It 'switches once per node if the pipeline has several versions' {
        $null = Get-AppVersion web -Node $nodes.name | Switch-AppVersion
        (Get-Switch).version | Should -Be '2.0', '2.0'
    }

    It 'shows the plan with -WhatIf, and its notes before a real switch' {
        Set-FakeCutover $node -Plan @{ notes = @('Expect a pause of 4 s.'); maxPauseMilliseconds = 500; losesData = $true }
        $switch = { param($name, $whatIf) Switch-AppVersion web -Node $name -AcceptDataLoss -MaxPause 500ms -WhatIf:$whatIf }

        "$((Invoke-InSession $switch -ArgumentList $node.name, $true).Lines)" |
            Should -BeLike "What if: Switch web from 1.0 to 2.0 on $($node.name).*500 ms*not copied*Expect a pause of 4 s.*"
        Get-Switch | Should -BeNullOrEmpty

        $real = Invoke-InSession $switch -ArgumentList $node.name, $false
        "$($real.Lines)" | Should -BeLike '*Expect a pause of 4 s.*'
        $real.Warnings | Should -BeLike '*not copied*'
        $real.Questions | Should -BeNullOrEmpty
        (Get-Switch).maxPauseMilliseconds, (Get-Switch).acceptDataLoss | Should -Be 500, $true
    }

    It 'warns of a release with the pooler of 0.4.0, as Test-VmNode does' {
        $script = New-Item "$TestDrive/pooled/recipe/sql/pooler-facts.sql" -Force
        $null = New-AppRelease "$TestDrive/pooled" web 1.0 /bin/true 3>$null
        $earlier = 'c709b447589cb365ec8652ba02fe51a5d0400451ce76407865a0cd99b19f8fb3'
        $manifest = (Get-Content "$TestDrive/pooled/release.json" -Raw) -replace (Get-FileHash $script).Hash, $earlier
        Set-FakeAnswer $node 'GET /v1/releases/web/1.0' $manifest
        $expected = '*web 1.0 has the PostgreSQL recipe of 0.4.0*'

        (Invoke-InSession { Switch-AppVersion web -Node $args[0] -WhatIf } -ArgumentList $node.name).Warnings |
            Should -BeLike $expected
        (Test-VmNode $node.name | Where-Object Check -EQ Warning).Detail | Should -BeLike $expected
    }

    It 'lists with -WhatIf who will be disconnected, and who will not' {
        $clients = @{ address = '10.0.0.7'; connections = 1; isPooled = $true },
        @{ address = '10.0.0.5'; name = 'web'; connections = 12; isPooled = $false }
        Set-FakeCutover $node -Plan @{ clients = $clients }

        "$((Invoke-InSession { Switch-AppVersion web -Node $args[0] -WhatIf } -ArgumentList $node.name).Lines)" |
            Should -Match 'will be closed:\s+12 from 10.0.0.5 \(web\)\s+Connections that a pooler keeps open:\s+1 from 10.0.0.7'
    }

    It 'groups the facts of a plan, in place of its note' {
        $facts = @{ topic = 'rollback'; text = 'Follows' }, @{ topic = 'copy'; text = 'One' }, @{ topic = 'copy'; text = 'Two' }
        $clients = @(@{ address = 'local'; connections = 2; isPooled = $false })
        Set-FakeCutover $node -Plan @{ facts = $facts; notes = @('All in one'); clients = $clients }

        $plan = "$((Invoke-InSession { Switch-AppVersion web -Node $args[0] -WhatIf } -ArgumentList $node.name).Lines)"

        $plan | Should -Match 'Copy:\s+One\s+Two\s+Clients:\s+Connections [\w ]+:\s+2 from local\s+Way back:\s+Follows'
        $plan | Should -Not -Match 'All in one'
    }

    It 'shows the phase and the lag' {
        Set-FakeCutover $node -After $copying, $committed
        $result = Invoke-InSession { param($name) Switch-AppVersion web -Node $name } -ArgumentList $node.name
        $result.Progress.StatusDescription | Should -Contain 'PreCopy, lag 512 B: copying'
    }

    It 'does nothing if the version is active' {
        Set-FakeCutover $node -From '2.0' -Plan @{ isNeeded = $false }
        "$(Switch-AppVersion web -Node $node.name 6>&1)" | Should -Be "web 2.0 is already active on $($node.name)."
        Get-Switch | Should -BeNullOrEmpty
    }

    It 'reports <Kind> if <Case>' -ForEach @(
        @{ Case = 'it is aborted'; Kind = 'CutoverAborted'; Traffic = @{}; Cutover = @{ state = 'Aborted'; reason = 'No key.' } }
        @{
            Case = 'a member has not resumed'; Kind = 'ClientsPaused'
            Traffic = @{ active = '2.0' }; Cutover = @{ reason = 'No key.' }
        }
    ) {
        Set-FakeCutover $node -After (New-FakeList traffic ($Traffic + @{ cutover = New-FakeCutover $Cutover }))
        $failure = Assert-OneError $Kind Switch-AppVersion -Target $node.name -PassThru {
            Switch-AppVersion web -Node $node.name | Should -BeNullOrEmpty
        }
        "$failure" | Should -BeLike '*No key.'
    }

    It 'switches the other nodes if one fails its check' {
        Set-FakeAnswer $node 'POST /v1/traffic/web/plan' (New-FakeProblem HookFailed 'No key.')
        Assert-OneError HookFailed Switch-AppVersion { $nodes.name | Switch-AppVersion web } -Target $node.name
        @(Get-Switch).Count | Should -Be 1
    }

    It 'follows a running cutover only if it has the same target' {
        Set-FakeAnswer $node 'POST /v1/traffic/web/plan' (New-FakeProblem CutoverInProgress 'Busy.')
        Set-FakeAnswer $node 'GET /v1/traffic' (@($copying) * 4 + $committed)

        Assert-OneError CutoverInProgress Switch-AppVersion { Switch-AppVersion web 1.0 -Node $node.name }
        (Switch-AppVersion web 2.0 -Node $node.name -WarningAction Ignore).Pause.TotalMilliseconds | Should -Be 120
        Get-Switch | Should -BeNullOrEmpty
    }

    It 'switches no node if one daemon is too old' {
        Set-FakeAnswer $node 'GET /v1/node' (New-FakeNodeInfo -Version 0.5.0)
        Assert-OneError CapabilityMissing Switch-AppVersion { $nodes.name | Switch-AppVersion web } -Target $node.name
        Get-Switch | Should -BeNullOrEmpty
    }

    It 'rejects an unknown application' {
        Assert-OneError VersionNotFound Switch-AppVersion { $nodes.name | Switch-AppVersion wbe }
    }

    It 'rejects a misspelled -Exclude instead of switching that node' {
        Assert-OneError MemberNotFound Switch-AppVersion { $nodes.name | Switch-AppVersion web -Exclude fkae1 }
        Get-Switch | Should -BeNullOrEmpty
    }
}

Describe 'Get-AppTraffic' -Tag Unit {
    It 'filters by application, and shows why clients wait' {
        Set-FakeCutover $node
        $running = New-FakeCutover @{ state = 'Running'; phase = 'Prepare' }
        Set-FakeAnswer $node 'GET /v1/traffic' (
            New-FakeList traffic @{ isPaused = $true; reason = 'No decision.'; cutover = $running }, @{ application = 'db' })

        $traffic = Get-AppTraffic w* -Node $node.name

        $traffic.Application | Should -Be web
        "$($traffic | Format-AtWidth 80)" | Should -Match 'web +1.0 +Paused +Prepare +No decision.'
    }
}
