# Get-AppVersion, Stop-AppVersion, Get-AppUsage.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode
    $name = $node.name
    $usage = New-FakeList usage @{}
    $running = New-FakeList versions @{}
    $stopping = New-FakeList versions @{ state = 'Stopping' }
    $migrating = New-FakeList versions @{ state = 'Stopping'; migratingTo = '2.0' }
    $obsolete = New-FakeList versions @{ state = 'Obsolete' }
}

AfterAll { Stop-FakeNode $node }

Describe 'Stop-AppVersion' -Tag Unit {
    BeforeEach { Reset-FakeNode $node }

    It 'marks a version obsolete and waits until it has stopped' {
        Set-FakeAnswer $node 'GET /v1/versions' $running, $stopping, $obsolete

        (Stop-AppVersion web 1.0 -Node $name -DrainSec 2 -Confirm:$false).State | Should -Be Obsolete

        (Get-FakeRequest $node -Changing).line | Should -Be 'POST /v1/versions/web/1.0/stop'
        (Get-FakeRequest $node -Changing).body | Should -Be (
            '{"drainSeconds":2,"obsolete":true,"removeState":false,"force":false,"skipMigration":false}')
    }

    It 'needs consent if only an unhealthy version would be left' {
        $both = New-FakeList versions @{}, @{ version = '2.0'; health = 'Unhealthy'; reason = 'Its port is taken.' }
        Set-FakeAnswer $node 'GET /v1/versions' $both, $both, $obsolete

        Assert-OneError SuccessorUnhealthy Stop-AppVersion { Stop-AppVersion web 1.0 -Node $name -Force }
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
        (Stop-AppVersion web 1.0 -Node $name -Force -Accept SuccessorUnhealthy 3>&1)[0] |
            Should -BeLike '*2.0 does not serve clients*port is taken.*'
    }

    It 'lets a node stop its last version <Forced> with <Accept>' -ForEach @(
        @{ Accept = 'UnknownVersion'; Forced = $false }, @{ Accept = 'StopsApplication'; Forced = $true }
    ) {
        Set-FakeAnswer $node 'GET /v1/versions' $running, $obsolete

        $null = Stop-AppVersion web 1.0 -Node $name -Force -Accept $Accept

        ((Get-FakeRequest $node -Changing).body | ConvertFrom-Json).force | Should -Be $Forced
    }

    It 'says that the state could not be migrated' {
        Set-FakeAnswer $node 'GET /v1/versions' $running, $migrating, (
            New-FakeList versions @{ reason = 'web 1.0 was not stopped.' })

        Assert-OneError MigrationFailed Stop-AppVersion -Category InvalidOperation -Target $name {
            Stop-AppVersion web 1.0 -Node $name -Confirm:$false
        }
    }

    It 'asks once for the fleet, and stops <Stops> nodes after <Answer>' -ForEach @(
        @{ Answer = 'Yes'; Stops = 3 }, @{ Answer = 'No'; Stops = 0 }
    ) {
        $fleet = Start-FakeNode -Count 3
        try {
            Set-FakeAnswer $fleet 'GET /v1/versions' $running, $obsolete

            $result = Invoke-InSession -Answer $Answer -ArgumentList (, $fleet.name) {
                param($names) $names | Stop-AppVersion -Application web -Version 1.0
            }

            $result.Questions.Count | Should -Be 1
            $result.Questions[0] | Should -BeLike "*obsolete on every node*$($fleet.name -join ', ')*"
            @(Get-FakeRequest $fleet -Changing).Count | Should -Be $Stops
        }
        finally { Stop-FakeNode $fleet }
    }

    It 'says that it is the only version' {
        Set-FakeAnswer $node 'GET /v1/versions' $running
        Set-FakeAnswer $node 'POST /v1/versions/web/1.0/stop' (New-FakeProblem VersionInUse 'It is the only version.')

        Assert-OneError VersionInUse Stop-AppVersion -Category ResourceBusy -Target $name {
            Stop-AppVersion web 1.0 -Node $name -Confirm:$false
        }
    }

    It 'says the exact plan' {
        Set-FakeAnswer $node 'GET /v1/versions' $running

        $result = Invoke-InSession -ArgumentList $name {
            param($name) Stop-AppVersion web 1.0 -Node $name -DrainSec 0 -RemoveState -WhatIf
        }

        $result.Lines | Should -Contain (
            New-WhatIfLine 'Stop web 1.0 at once, mark it obsolete on every node, delete its state' $name)
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }

    It 'says who uses the version before it asks' {
        Set-FakeAnswer $node 'GET /v1/versions' $running
        Set-FakeAnswer $node 'GET /v1/usage' $usage

        $result = Invoke-InSession { param($name) Stop-AppVersion web 1.0 -Node $name -WhatIf } -ArgumentList $name

        $result.Errors | Should -BeNullOrEmpty
        $result.Warnings | Should -Contain (
            "${name}: web 1.0 is in use: 2 open flows and 1 request; lately by client 192.0.2.9, node 192.0.2.2.")
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }

    It 'warns of a few nodes, and of the number of the others' {
        $fleet = Start-FakeNode -Count 7
        try {
            foreach ($each in $fleet) {
                Set-FakeAnswer $each 'GET /v1/versions' $running
                Set-FakeAnswer $each 'GET /v1/usage' $usage
            }

            $result = Invoke-InSession -ArgumentList (, $fleet.name) {
                param($names) Stop-AppVersion web 1.0 -Node $names -WhatIf
            }

            $result.Errors | Should -BeNullOrEmpty
            $result.Warnings | Should -HaveCount 6
            $result.Warnings[-1] | Should -Be 'web 1.0 is in use on 2 more nodes; Get-AppUsage shows by whom.'
        }
        finally { Stop-FakeNode $fleet }
    }

    It 'refuses to keep and to remove the state' {
        Assert-OneError StateKeptAndRemoved Stop-AppVersion -Category InvalidArgument {
            Stop-AppVersion web 1.0 -Node $name -KeepState -RemoveState -Confirm:$false
        }
    }
}

Describe 'Get-AppVersion' -Tag Unit {
    It 'puts out an object a version' {
        Set-FakeAnswer $node 'GET /v1/versions' $running

        $version = Get-AppVersion -Node $name

        $version.Node, $version.Application, "$($version.Version)", $version.State | Should -Be $name, web, '1.0', Running
        Get-AppVersion other -Node $name | Should -BeNullOrEmpty
    }
}

Describe 'A version without quotes' -Tag Unit {
    BeforeAll {
        $versions = '1.1', '1.10', '2.0' | ForEach-Object { @{ version = $_ } }
        Set-FakeAnswer $node 'GET /v1/versions' (New-FakeList versions $versions)
    }

    It 'is taken as the command spells it' {
        (Get-AppVersion web 1.1 -Node $name).Version | Should -Be ([version]'1.1')
        (Get-AppVersion web 1.10 -Node $name).Version | Should -Be ([version]'1.10')
        (Get-AppVersion web -Version 1.10, 2.0 -Node $name).Version | Should -Be ([version]'1.10'), ([version]'2.0')
        (Get-AppVersion web 2 -Node $name).Version | Should -Be ([version]'2.0')
    }

    It 'is refused where it has become a number' {
        $number = 1.10
        $table = @{ Version = 1.10 }

        { Stop-AppVersion web $number -Node $name -Force } | Should -Throw "*Quote the version, as in '1.10'*"
        { Stop-AppVersion web @table -Node $name -Force } | Should -Throw "*Quote the version, as in '1.10'*"
        { Get-AppVersion web $number, '2.0' -Node $name } | Should -Throw "*Quote the version, as in '1.10'*"
        Get-FakeRequest $node -Like 'POST *1.1/stop' | Should -BeNullOrEmpty
    }
}

Describe 'Get-AppUsage' -Tag Unit {
    It 'says who uses a version' {
        Set-FakeAnswer $node 'GET /v1/usage' $usage

        $used = Get-AppUsage w* 1.0 -Node $name

        $used.Node, $used.IsInUse, $used.Requests | Should -Be $name, $true, 7
        $used.Users.IPAddress | Should -Be '192.0.2.9', '192.0.2.2'
        Get-AppUsage other -Node $name | Should -BeNullOrEmpty
    }
}
