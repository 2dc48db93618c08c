# The warning of Publish-AppVersion and Sync-AppVersion before an upgrade that can lose writes.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $folder = (New-Item -ItemType Directory "$TestDrive/release").FullName
    $null = New-FakeDaemonFile "$folder/run"

    function Get-Warning([string] $Command, [hashtable] $With) {
        $result = Invoke-InSession -ArgumentList $Command, $With, $nodes.name {
            param($command, $with, $names) $names | & $command @with -WhatIf
        }
        $result.Errors | Should -BeNullOrEmpty
        $result.Warnings
    }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'The data loss warning' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeAnswer $nodes 'GET /v1/node' (New-FakeNodeInfo)
        Set-FakeAnswer $nodes 'GET /v1/versions' (New-FakeList versions @{ isDefault = $true })
    }

    It 'is given <Count> times for <Case>' -ForEach @(
        @{ Case = 'state but no migrate hook'; Count = 1; With = @{ State = '/data' } }
        @{ Case = 'state but no gateway'; Count = 1; With = @{ State = '/data'; MigrateHook = 'run' } }
        @{ Case = 'the single strategy'; Count = 1; With = @{ State = '/data'; MigrateHook = 'run'; Strategy = 'Single' } }
        @{ Case = 'no state'; Count = 0; With = @{} }
        @{
            Case = 'a hook and a gateway'; Count = 0
            With = @{ State = '/data'; MigrateHook = 'run'; Gateway = @{ listen = 'tcp/8080'; upstream = 8081 } }
        }
    ) {
        $null = New-AppRelease $folder web 2.0 run -Force @With
        Set-FakeAnswer $nodes 'GET /v1/releases/web/2.0' ([IO.File]::ReadAllText("$folder/release.json"))

        $published = @(Get-Warning Publish-AppVersion @{ Path = $folder })
        $synced = @(Get-Warning Sync-AppVersion @{ Application = 'web'; Version = '2.0'; Source = $nodes[0].name })

        $published.Count, $synced.Count | Should -Be $Count, $Count
        foreach ($warning in $published + $synced) {
            $warning | Should -BeLike "web 2.0 will take clients from 1.0.*$Case*-Strategy Cutover or -Recipe*"
        }
    }

    It 'is given by New-AppRelease for a gateway without a strategy' {
        $gateway = @{ listen = 'tcp/8080'; upstream = 8081 }
        $null = New-AppRelease $folder web 2.0 run -Force -Gateway $gateway -WarningVariable without 3>$null
        $null = New-AppRelease $folder web 2.0 run -Force -Gateway $gateway -Strategy Single -WarningVariable single
        "$without" | Should -BeLike '*each write to every version*-Strategy Single*'
        $single | Should -BeNullOrEmpty
    }

    It 'is not given if no clients move' {
        $null = New-AppRelease $folder web 2.0 run -Force -State /data
        Get-Warning Publish-AppVersion @{ Path = $folder; NoStart = $true } | Should -BeNullOrEmpty
        Set-FakeAnswer $nodes 'GET /v1/versions' '[]'
        Get-Warning Publish-AppVersion @{ Path = $folder } | Should -BeNullOrEmpty
    }

    It 'relies on the older release if the source is only an address' {
        $null = New-AppRelease $folder web 1.0 run -Force -State /data
        Set-FakeAnswer $nodes 'GET /v1/releases/web/1.0' ([IO.File]::ReadAllText("$folder/release.json"))

        Get-Warning Sync-AppVersion @{ Application = 'web'; Version = '2.0'; Source = '192.0.2.7' } |
            Should -BeLike '*The older version has state and no gateway*'
    }
}
