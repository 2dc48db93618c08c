# The module with daemons of earlier releases.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode
    $name = $node.name

    function Set-Daemon([string] $Version) {
        Reset-FakeNode $node
        Set-FakeAnswer $node 'GET /v1/node' (New-FakeNodeInfo -Version $Version)
        Set-FakeAnswer $node 'POST /v1/releases' '{"application":"web","version":"1.0","missing":[]}'
        (Get-VmNode $name).DaemonVersion | Should -Be $Version
    }

    function New-Release([hashtable] $With) {
        $folder = Join-Path $TestDrive (New-Guid)
        $null = New-Item -Path "$folder/content" -Value 'the content' -Force
        $null = New-AppRelease $folder web 1.0 /bin/true @With
        $folder
    }

    function Assert-TooOld([string] $Cmdlet, [string] $Needed, [scriptblock] $Script) {
        $failure = Assert-OneError CapabilityMissing $Cmdlet $Script -Category NotImplemented -Target $name -PassThru
        "$failure" | Should -BeLike "${name}: *needs $Needed or later*Install-VmNode."
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }
}

AfterAll { Stop-FakeNode $node }

Describe 'A daemon of 0.6.0' -Tag Unit {
    BeforeEach { Set-Daemon 0.6.0 }

    It 'gets a release that it can run' {
        (Publish-AppVersion (New-Release @{ User = 'root' }) -Node $name -ErrorAction Stop).Version | Should -Be '1.0'
    }

    It 'gets no release with <What>' -ForEach @(
        @{ What = 'a user of its own'; With = @{} }, @{ What = 'scratch folders'; With = @{ User = 'root'; Scratch = 'tmp' } }
    ) {
        $release = New-Release $With

        Assert-TooOld Publish-AppVersion 0.7.0 { Publish-AppVersion $release -Node $name }
    }

    It 'imports nothing' {
        $release = New-Release @{ User = 'root'; State = '/var/lib/web' }

        Assert-TooOld Import-AppVersion 0.7.0 { Import-AppVersion -Path $release -Unit web.service -Node $name -Confirm:$false }
    }
}

Describe 'A daemon before 0.6.0' -Tag Unit {
    BeforeEach { Set-Daemon 0.5.0 }

    It 'is refused by <Cmdlet>' -ForEach @(
        @{ Cmdlet = 'Get-AppVersion'; Script = { Get-AppVersion -Node $name } }
        @{ Cmdlet = 'Set-AppSetting'; Script = { Set-AppSetting web ZONE west -Node $name } }
        @{ Cmdlet = 'Undo-AppUpgrade'; Script = { Undo-AppUpgrade web -Node $name -Force } }
    ) {
        Assert-TooOld $Cmdlet 0.6.0 $Script
    }

    It 'does not count against the failure budget of a rollout' {
        $other = Start-FakeNode
        Set-FakeRollout $other
        $release = New-Release @{}

        { Invoke-AppUpgrade $release -Node $other.name, $name -FailureBudget 1 -WhatIf } |
            Should -Throw "*${name}: *too old*" -ErrorId 'PreflightFailed,*'
        Stop-FakeNode $other
    }

    It 'is accepted once another session has upgraded it' {
        Set-FakeAnswer $node 'GET /v1/node' (New-FakeNodeInfo)

        Set-AppSetting web ZONE west -Node $name -ErrorAction Stop

        (Get-FakeRequest $node -Changing).line | Should -Be 'PUT /v1/settings/web/ZONE'
    }

    It 'fails Test-VmNode' {
        (Test-VmNode $name | Where-Object Check -EQ Daemon).Detail | Should -BeLike '*too old*Install-VmNode.'
    }

    It 'gets the fleet key before Install-VmNode replaces it' {
        $daemon = New-FakeDaemonFile "$TestDrive/vmproxy" -Comment newer

        (Install-VmNode $name -DaemonPath $daemon -ErrorAction Stop -WarningAction Ignore).Action | Should -Be Upgraded

        (Get-FakeRequest $node -Changing).line | Should -Contain 'PUT /v1/fleet'
    }

    It 'has its coordinator checked by Install-VmNode, if it stays' {
        $info = New-FakeNodeInfo -Version 0.5.0 | ConvertFrom-Json -AsHashtable
        $info.coordinator = @{ endpoints = @('http://etcd1:2379'); prefix = '/vmproxy'; files = @() }
        Set-FakeAnswer $node 'GET /v1/node' (ConvertTo-Json $info -Depth 3)
        Set-FakeAnswer $node 'GET /v1/coordinator' '[]'
        $daemon = New-FakeDaemonFile "$TestDrive/vmproxy" -Comment newer

        $null = Install-VmNode $name -DaemonPath $daemon -ErrorAction Stop -WarningAction Ignore

        (Get-FakeRequest $node).line | Should -Contain 'GET /v1/coordinator'
    }

    It 'is asked for its guests and removed by Uninstall-VmNode' {
        Uninstall-VmNode $name -Force -ErrorAction Stop

        (Get-FakeRequest $node).line | Should -Contain 'GET /v1/guests'
    }
}
