# The cmdlets that start a version refuse one whose clients would lose data, and a gateway writes to one version.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $folder = (New-Item -ItemType Directory "$TestDrive/release").FullName
    $null = New-FakeDaemonFile "$folder/run"
    $gateway = @{ listen = 'tcp/8080'; upstream = 8081 }

    function Set-Release([string] $Version, [hashtable] $With) {
        $null = New-AppRelease $folder web $Version run -Force @With
        Set-FakeAnswer $nodes "GET /v1/releases/web/$Version" ([IO.File]::ReadAllText("$folder/release.json"))
    }

    function Invoke-Start([string] $Command, [hashtable] $With = @{}) {
        $target = $Command -eq 'Publish-AppVersion' ? @{ Path = $folder } : @{ Application = 'web'; Version = '2.0' }
        Invoke-InSession -ArgumentList $Command, ($target + $With), $nodes.name {
            param($command, $with, $names) $names | & $command @with
        }
    }
}

AfterAll { Stop-FakeNode $nodes }

Describe '<_> of a release with state and no migrate hook' -Tag Unit -ForEach Publish-AppVersion, Sync-AppVersion, New-VmGuest {
    BeforeAll { $command = $_ }

    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeAnswer $nodes 'GET /v1/node' (New-FakeNodeInfo)
        Set-FakeAnswer $nodes 'GET /v1/versions' (New-FakeList versions @{ isDefault = $true; statePath = , '/state/0' })
        $state = '[{"application":"web","kind":"State","hostPath":"/state/0","version":"1.0","guestPath":"/data","hasFiles":%}]'
        Set-FakeAnswer $nodes[0] 'GET /v1/folders' $state.Replace('%', 'false')
        Set-FakeAnswer $nodes[1] 'GET /v1/folders' $state.Replace('%', 'true')
        '1.0', '2.0' | ForEach-Object { Set-Release $_ @{ State = '/data' } }
    }

    It 'changes no node if one has data' {
        $result = Invoke-Start $command

        $result.Errors.FullyQualifiedErrorId | Should -BeLike 'HarmNotAccepted,*'
        "$($result.Errors)" | Should -BeLike "*$($nodes[1].name): *in /data*-MigrateHook*-SharedState*-Accept StateNotCopied*"
        Get-FakeRequest $nodes -Changing | Should -BeNullOrEmpty
    }

    It 'goes on with consent' {
        $result = Invoke-Start $command @{ Accept = 'StateNotCopied'; WhatIf = $true }

        $result.Errors | Should -BeNullOrEmpty
        $result.Warnings | Should -BeLike '*would not have the files*'
    }

    It 'goes on if no node has data' {
        Set-FakeAnswer $nodes[1] 'GET /v1/folders' $state.Replace('%', 'false')

        $result = Invoke-Start $command @{ WhatIf = $true }

        $result.Errors + $result.Warnings | Should -BeNullOrEmpty
    }

    It 'is refused if the older release cannot be read' {
        Set-FakeAnswer $nodes 'GET /v1/releases/web/1.0' (New-FakeProblem InternalError 'It broke.')

        "$((Invoke-Start $command).Errors)" | Should -BeLike '*It broke.*-Accept StateUnchecked*'
    }
}

Describe 'New-AppRelease -Gateway' -Tag Unit {
    It 'writes the strategy <Strategy> for <Case>' -ForEach @(
        @{ Case = 'no option'; Strategy = 'single'; With = @{} }
        @{ Case = '-FanOut'; Strategy = $null; With = @{ FanOut = $true } }
        @{ Case = '-Strategy Cutover'; Strategy = 'cutover'; With = @{ Strategy = 'Cutover' } }
    ) {
        $null = New-AppRelease $folder web 2.0 run -Force -Gateway $gateway @With -WarningAction Stop

        (Get-Content "$folder/release.json" | ConvertFrom-Json -AsHashtable)['strategy'] | Should -Be $Strategy
    }

    It 'refuses -FanOut with a strategy' {
        { New-AppRelease $folder web 2.0 run -Force -Gateway $gateway -FanOut -Strategy Single -ErrorAction Stop } |
            Should -Throw '*excludes -Strategy*'
    }
}
