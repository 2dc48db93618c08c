# Get-VmGuest, New-VmGuest, Remove-VmGuest, Invoke-VmGuest, Get-VmLog.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $node = $nodes[0]
    $name = $node.name
    $two = New-FakeList guests @{}, @{ application = 'cache'; version = '2.1'; state = 'Failed'; pid = 0; reason = 'it ended' }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Get-VmGuest' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeAnswer $nodes 'GET /v1/guests' $two
    }

    It 'puts out an object a guest' {
        $guests = Get-VmGuest -Node $name

        $guests.Application | Should -Be web, cache
        $guests.Node | Should -Be $name, $name
        $guests[1].Reason | Should -Be 'it ended'
    }

    It 'selects by application and version' {
        $guests = Get-VmGuest w* 1.0 -Node $name

        $guests.Application, $guests.State | Should -Be web, Running
        Get-VmGuest w* 1.1 -Node $name | Should -BeNullOrEmpty
    }

    It 'takes nodes and their names by the pipeline' {
        $guests = (Get-VmNode $nodes[0].name), $nodes[1].name | Get-VmGuest web

        $guests.Node | Sort-Object | Should -Be ($nodes.name | Sort-Object)
    }
}

Describe 'Remove-VmGuest' -Tag Unit {
    BeforeEach { Reset-FakeNode $nodes }

    It 'removes the guests that come by the pipeline, no others, and waits until they have stopped' {
        Set-FakeAnswer $node 'GET /v1/guests' $two, $two, '[]'

        Get-VmGuest web -Node $name | Remove-VmGuest -Confirm:$false

        (Get-FakeRequest $node -Changing).line | Should -Be 'DELETE /v1/guests/web/1.0'
        @(Get-FakeRequest $node -Like 'GET /v1/guests').Count | Should -Be 3
    }

    It 'says the plan and does nothing, also with -Force' {
        $result = Invoke-InSession { param($name) Remove-VmGuest web 1.0 -Node $name -Force -WhatIf } -ArgumentList $name

        $result.Errors | Should -BeNullOrEmpty
        $result.Lines | Should -Contain (New-WhatIfLine 'Stop the guest of web 1.0' $name)
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }
}

Describe 'New-VmGuest' -Tag Unit {
    BeforeEach { Reset-FakeNode $nodes }

    It 'waits until the guest runs' {
        Set-FakeAnswer $node 'GET /v1/guests' $two
        Set-FakeAnswer $node 'GET /v1/upgrades' @(
            New-FakeList upgrades @{ version = '1.0'; state = 'Running'; step = 'Start' }
            New-FakeList upgrades @{ version = '1.0' } -Sequence 2)

        $guest = New-VmGuest web 1.0 -Node $name

        $guest.Application, $guest.State | Should -Be web, Running
        (Get-FakeRequest $node -Like 'POST /v1/guests').body | Should -Be '{"application":"web","version":"1.0"}'
    }

    It 'says why a guest does not start' {
        Set-FakeAnswer $node 'GET /v1/upgrades' (
            New-FakeList upgrades @{ version = '1.0'; state = 'Waiting'; step = 'Start'; reason = 'no such program' })

        $raised = Assert-OneError UpgradeFailed New-VmGuest -Category InvalidOperation -Target $name -PassThru {
            New-VmGuest web 1.0 -Node $name
        }

        "$raised" | Should -BeLike '*no such program*'
    }

    It 'says that the version runs already' {
        Set-FakeAnswer $node 'POST /v1/guests' (New-FakeProblem VersionAlreadyRunning 'web 1.0 runs already.')

        Assert-OneError VersionAlreadyRunning New-VmGuest -Category ResourceExists -Target $name {
            New-VmGuest web 1.0 -Node $name
        }
    }
}

Describe 'Invoke-VmGuest' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        $parts = '{"output":"one\ntw"}', '{"error":"bad\n"}', '{"output":"o"}'
        Set-FakeAnswer $nodes 'POST /v1/guests/web/1.0/commands' ($parts + '{"exitStatus":0}' -join "`n")
    }

    It 'puts out lines with the names of their nodes' {
        $lines = Invoke-VmGuest web 1.0 -Node $nodes.name ./ctl list '--all' -InputLine a, b 6>$null

        $lines | Sort-Object | Should -Be one, one, two, two
        $lines.Node | Sort-Object -Unique | Should -Be ($nodes.name | Sort-Object)
        (Get-FakeRequest $node -Like 'POST *').body | ConvertFrom-Json | ForEach-Object {
            $_.command | Should -Be ./ctl, list, --all
            $_.input, $_.timeoutSeconds | Should -Be "a`nb`n", 300
        }
    }

    It 'shows standard error apart from the output' {
        $shown = Invoke-VmGuest web 1.0 ls -Node $name 6>&1 | Where-Object { $_ -is [Management.Automation.InformationRecord] }

        "$shown" | Should -Be "${name}: bad"
    }

    It 'says with which status a command failed' {
        Set-FakeAnswer $node 'POST /v1/guests/web/1.0/commands' ('{"error":"no such key"}', '{"exitStatus":3}' -join "`n")

        $fault = Assert-OneError CommandFailed Invoke-VmGuest -Category InvalidOperation -Target $name -PassThru {
            Invoke-VmGuest web 1.0 ./ctl get x -Node $name 6>$null
        }
        $fault.Exception.ExitStatus | Should -Be 3
        "$fault" | Should -BeLike "*'./ctl get x' exited with status 3. no such key"
    }

    It 'says that a command took too long' {
        Set-FakeAnswer $node 'POST /v1/guests/web/1.0/commands' '{"exitStatus":137,"timedOut":true}'

        Assert-OneError TimedOut Invoke-VmGuest -Category OperationTimeout -Target $name {
            Invoke-VmGuest web 1.0 sleep 9 -Node $name -TimeoutSec 1
        }
    }

    It 'says that the daemon ended before the command' {
        Set-FakeAnswer $node 'POST /v1/guests/web/1.0/commands' '{"output":"one\n"}'

        Assert-OneError ConnectionLost Invoke-VmGuest -Category ConnectionError -Target $name {
            Invoke-VmGuest web 1.0 ls -Node $name
        }
    }
}

Describe 'Get-VmLog' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeAnswer $nodes 'GET /v1/versions' (New-FakeList versions @{ version = '1.0' }, @{ version = '2.0' })
        Set-FakeAnswer $nodes 'GET /v1/guests/web/1.0/log' "begun`nended`n"
    }

    It 'gets the lines of every version that has a log' {
        $lines = Get-VmLog web -Node $nodes.name

        $lines.Text | Sort-Object | Should -Be begun, begun, ended, ended
        $lines.Node | Sort-Object -Unique | Should -Be ($nodes.name | Sort-Object)
        "$($lines[0].Version) $($lines[0])" | Should -Be '1.0 begun'
    }

    It 'asks for the last lines, and follows' {
        $null = Get-VmLog web 1.0 -Node $name -Tail 5 -Follow

        (Get-FakeRequest $node -Like 'GET */log*').line | Should -Be 'GET /v1/guests/web/1.0/log?tail=5&follow=true'
    }

    It 'follows the versions that have not ended' {
        Set-FakeAnswer $node 'GET /v1/versions' (New-FakeList versions @{ state = 'Obsolete' }, @{ version = '2.0' })

        $null = Get-VmLog web -Node $name -Follow

        (Get-FakeRequest $node -Like 'GET */log*').line | Should -Be 'GET /v1/guests/web/2.0/log?follow=true'
    }

    It 'stops following when the time is over' {
        Set-FakeAnswer $node 'GET /v1/guests/web/1.0/log' (New-HeldAnswer)
        (Measure-Command { Get-VmLog web 1.0 -Node $name -Follow -TimeoutSec 1 }).TotalSeconds | Should -BeLessThan 30
    }

    It 'says that a named version has no log' {
        Assert-OneError NotFound Get-VmLog -Category ObjectNotFound -Target $name { Get-VmLog web 2.0 -Node $name }
    }
}
