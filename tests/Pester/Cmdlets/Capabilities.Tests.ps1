# The module with daemons of other releases.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $old, $new = $nodes

    # Without further fields, this is the response of 904ad65.
    function Set-Daemon([object] $Node, [hashtable] $Field = @{}) {
        $info = @{
            id = 'f00d'; hostName = 'fake'; address = '192.0.2.7'; uplink = 'eth0'; daemonVersion = '0.1.0'
            started = '2026-01-02T03:04:05Z'; residentBytes = 1; isolations = @('Namespace')
        }
        Set-FakeAnswer $Node 'GET /v1/node' (ConvertTo-Json ($info + $Field))
    }

    function New-Release([hashtable] $With = @{}) {
        $folder = Join-Path $TestDrive (New-Guid)
        $null = New-Item -Path "$folder/content.tar" -Value 'the content' -Force
        $null = New-AppRelease $folder web 1.0 /bin/true -User ($With['User'] ?? 'root') @With
        $folder
    }

    function Assert-Unsupported([string] $Cmdlet, [scriptblock] $Script) {
        $failure = Assert-OneError CapabilityMissing $Cmdlet $Script -Category NotImplemented -Target $old.name -PassThru
        "$failure" | Should -BeLike "*$($old.name): *Install-VmNode*"
        Get-FakeRequest $nodes -Changing | Should -BeNullOrEmpty
    }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Daemons of other releases' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-Daemon $old
        Set-Daemon $new @{ requiresSignature = $false }
    }

    It 'report their build and capabilities, including unknown ones' {
        Set-Daemon $new @{ daemonBuild = '0.1.0+1a2b3c4'; capabilities = 'withdraw', 'of-the-future' }

        $node = Get-VmNode $new.name

        $node.DaemonBuild, $node.Address | Should -Be '0.1.0+1a2b3c4', '192.0.2.7'
        $node.Capabilities | Should -Be 'withdraw', 'of-the-future'
    }

    It 'each get files by the request that they support' {
        $release = New-Release
        $sha256 = (Get-FileHash "$release/content.tar").Hash.ToLowerInvariant()
        Set-FakeAnswer $nodes 'POST /v1/releases' (ConvertTo-Json @{ application = 'web'; version = '1.0'; missing = @($sha256) })

        $null = Publish-AppVersion $release -Node $nodes.name

        $upload = Get-FakeRequest $old -Like '*/files*'
        $upload.line, $upload.body | Should -Be "PUT /v1/releases/web/1.0/files/$sha256", 'the content'
        (Get-FakeRequest $new -Like '*/files*').line | Should -Be 'POST /v1/releases/web/1.0/files'
    }

    It 'get no release with <Name> unless they support it' -ForEach @(
        @{ Name = 'Clustered'; With = @{ Clustered = $true; HealthHook = '/bin/true' } }
        @{ Name = 'HostPort'; With = @{ HostPort = 'tcp/5432' } }
        @{ Name = 'WorkingFolder'; With = @{ WorkingFolder = '/tmp' } }
        @{ Name = 'User'; With = @{ User = '@application' } }
        @{ Name = 'Scratch'; With = @{ Scratch = 'tmp' } }
        @{ Name = 'Root'; With = @{ Root = 'content.tar' } }
    ) {
        $release = New-Release $With

        Assert-Unsupported Publish-AppVersion { Publish-AppVersion $release -Node $old.name }
    }

    It 'get no signature that they would drop' {
        ssh-keygen -q -t ed25519 -N '' -f "$TestDrive/key"
        $release = New-Release @{ SigningKey = "$TestDrive/key" }

        Assert-Unsupported Publish-AppVersion { Publish-AppVersion $release -Node $old.name }
    }

    Context 'with two running versions' {
        BeforeEach {
            $versions = @{ version = '1.0'; state = 'Running' }, @{ version = '2.0'; state = 'Running' }
            Set-FakeAnswer $nodes 'GET /v1/versions' (New-FakeList versions $versions)
            Set-FakeAnswer $nodes 'POST /v1/versions/web/rollback' '{"application":"web","from":"2.0","to":"1.0"}'
        }

        It 'are named if they lack logs or commands' {
            Assert-Unsupported Get-VmLog { Get-VmLog web '1.0' -Node $old.name }
            Assert-Unsupported Invoke-VmGuest { Invoke-VmGuest web '1.0' -Node $old.name -Command true }
        }

        It 'block the whole rollback if one would make it permanent' {
            Assert-Unsupported Undo-AppUpgrade { Undo-AppUpgrade web -Node $nodes.name -Force }
        }

        It 'all roll back with -Obsolete' {
            (Undo-AppUpgrade web -Node $nodes.name -Obsolete -Force).IsObsolete | Should -Be $true, $true
        }
    }
}
