# Install-VmNode, Test-VmNode, Uninstall-VmNode.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $sharedKey, $env:VM_FLEET_KEY = $env:VM_FLEET_KEY, "$env:VM_FLEET_KEY.new-user/vm-fleet.pem"
    $bare = Start-FakeNode -Bare
    $node = Start-FakeNode
    $daemon = New-FakeDaemonFile (Join-Path $TestDrive 'vmproxy')
    $installed = Join-Path $bare.root 'usr/local/bin/vmproxy'
}

AfterAll {
    $env:VM_FLEET_KEY = $sharedKey
    Stop-FakeNode $bare, $node
}

Describe 'Install-VmNode and Uninstall-VmNode' -Tag Unit {
    It 'says what it would do' {
        $result = Invoke-InSession -ArgumentList $bare.name, $daemon {
            param($name, $daemon) Install-VmNode -Node $name -DaemonPath $daemon -WhatIf
        }

        $result.Output | Should -BeNullOrEmpty
        $result.Lines | Where-Object { $_ -like "*Install the daemon*$($bare.name)*" } | Should -Not -BeNullOrEmpty
        $installed | Should -Not -Exist
        $env:VM_FLEET_KEY | Should -Not -Exist
    }

    It 'says that the <What> file is not there' -ForEach @(
        @{ What = 'daemon'; Kind = 'DaemonFileNotFound'; Files = @{ DaemonPath = '/nowhere/it' } }
        @{ What = 'gateway'; Kind = 'GatewayFileNotFound'; Files = @{ GatewayPath = '/nowhere/it' } }
    ) {
        if ($What -eq 'gateway') { $Files.DaemonPath = $daemon }

        Assert-OneError $Kind Install-VmNode -Category ObjectNotFound -Target '/nowhere/it' {
            Install-VmNode -Node $bare.name @Files
        }
    }

    It 'installs, changes nothing when repeated, replaces another daemon, and uninstalls completely' {
        $first = Install-VmNode -Node $bare.name -DaemonPath $daemon -InformationVariable said
        "$said" | Should -BeLike "*Created the fleet key $env:VM_FLEET_KEY*Back it up*"
        (Get-VmNode $bare.name).FleetKeys | Should -HaveCount 1
        $first.Node, $first.Action, $first.IPAddress | Should -Be $bare.name, 'Installed', '192.0.2.7'
        $first.Sha256 | Should -Be (Get-FileHash $daemon).Hash
        $installed | Should -Exist

        (Install-VmNode -Node $bare.name -DaemonPath $daemon).Action | Should -Be Unchanged
        (Install-VmNode -Node $bare.name -DaemonPath $daemon -Force).Action | Should -Be Started
        $other = New-FakeDaemonFile (Join-Path $TestDrive 'other') -Comment other
        (Install-VmNode -Node $bare.name -DaemonPath $other).Action | Should -Be Upgraded

        $secret = New-Item "$($bare.root)/var/lib/vmproxy/state/settings.json" -Force
        $said = Uninstall-VmNode -Node $bare.name -Confirm:$false 6>&1
        $installed | Should -Not -Exist
        $secret.FullName | Should -Exist
        "$said" | Should -BeLike "*stay in /var/lib/vmproxy*-RemoveState*"

        { Uninstall-VmNode -Node $bare.name -KeepState -RemoveState -Force } | Should -Throw -ErrorId 'ParameterConflict,*'
        Uninstall-VmNode -Node $bare.name -RemoveState -Confirm:$false
        Join-Path $bare.root 'var/lib/vmproxy' | Should -Not -Exist
    }

    It 'takes a daemon for running that reports a full disk' {
        Set-FakeAnswer $node 'GET /v1/health' (New-FakeProblem DiskFull 'The state cannot be saved.' -Status 503)

        (Install-VmNode $node.name -DaemonPath $daemon -InformationVariable said).Action | Should -Be Configured
        $said | Should -BeNullOrEmpty
        (Get-VmNode $node.name).FleetKeys | Should -HaveCount 1
    }

    It 'without the key of a fleet, updates its nodes but adds none' {
        $own, $env:VM_FLEET_KEY = $env:VM_FLEET_KEY, "$TestDrive/colleague/vm-fleet.pem"
        try {
            (Install-VmNode $node.name -DaemonPath $daemon).Action | Should -Be Unchanged
            $fault = Assert-OneError HarmNotAccepted Install-VmNode -PassThru { Install-VmNode $bare.name -DaemonPath $daemon }

            "$fault" | Should -BeLike "*$($node.name) ($((Get-VmNode $node.name).FleetKeys))*Copy the key*FleetKeyMissing*"
            $installed, $env:VM_FLEET_KEY | Should -Not -Exist
        }
        finally { $env:VM_FLEET_KEY = $own }
    }

    It 'says that two hosts have one address' {
        $twin = Start-FakeNode
        $described = @{
            id = 'beef'; hostName = 'twin'; address = '192.0.2.7'; uplink = 'eth0'; daemonVersion = '0.7.0'
            started = '2026-01-02T03:04:05Z'; residentBytes = 1; isolations = @(); requiresSignature = $false
        }
        Set-FakeAnswer $twin 'GET /v1/node' (ConvertTo-Json $described)
        $null = Get-VmNode $node.name

        Assert-OneError AddressNotUnique Install-VmNode -Target $twin.name {
            $null = Install-VmNode $twin.name -DaemonPath $daemon -Force
        }
        $check = Test-VmNode $twin.name | Where-Object Check -EQ Address
        $check.Passed, $check.Required | Should -Be $false, $true
        $check.Detail | Should -BeLike "*$($node.name) has the address 192.0.2.7 too*"
        Stop-FakeNode $twin
    }

    It 'refuses an address that is none' {
        Assert-OneError AddressInvalid Install-VmNode -Category InvalidArgument -Target eth1 {
            Install-VmNode $node.name -DaemonPath $daemon -Address eth1
        }
    }

    It 'makes nodes trust publishers: <What>' -ForEach @(
        @{ What = 'one key'; Files = @('one.pub'); Lines = @('^\* namespaces="vmproxy-release" ssh-ed25519 AAAA\S+ one$') }
        @{ What = 'two keys'; Files = 'one.pub', 'two.pub'; Lines = 'AAAA\S+ one$', 'AAAA\S+ two$' }
        @{ What = 'a file of allowed signers'; Files = @('signers'); Lines = @('^web valid-before="20990101" ssh-ed25519 AAAA') }
    ) {
        foreach ($name in 'one', 'two' | Where-Object { -not (Test-Path "$TestDrive/$_") }) {
            & ssh-keygen -q -t ed25519 -N '' -C $name -f "$TestDrive/$name"
        }
        Set-Content "$TestDrive/signers" '# Who may publish', "web valid-before=`"20990101`" $(Get-Content "$TestDrive/one.pub")"
        $signers = $Files | ForEach-Object { "$TestDrive/$_" }

        $null = Install-VmNode -Node $bare.name -DaemonPath $daemon -AllowedSigner $signers

        $written = @(Get-Content (Join-Path $bare.root 'etc/vmproxy/allowed_signers'))
        $written.Count | Should -Be $Lines.Count
        foreach ($index in 0..($Lines.Count - 1)) { $written[$index] | Should -Match $Lines[$index] }
        (Install-VmNode -Node $bare.name -DaemonPath $daemon -AllowedSigner $signers).Action | Should -Be Unchanged
        (Install-VmNode -Node $bare.name -DaemonPath $daemon).Action | Should -Be Unchanged
    }

    It 'fails if the installed daemon would ignore the trusted publishers' {
        & ssh-keygen -q -t ed25519 -N '' -f "$TestDrive/ignored"
        Reset-FakeNode $node
        Set-FakeAnswer $node 'GET /v1/node' '{"id":"f00d","address":"192.0.2.7","daemonVersion":"0.1.0"}'
        try {
            Assert-OneError CapabilityMissing Install-VmNode {
                Install-VmNode $node.name -DaemonPath $daemon -AllowedSigner "$TestDrive/ignored.pub"
            }
        }
        finally { Reset-FakeNode $node }
    }

    It 'sends no private key to a node' {
        & ssh-keygen -q -t ed25519 -N '' -f "$TestDrive/private"

        Assert-OneError AllowedSignerInvalid Install-VmNode -Category InvalidData {
            Install-VmNode -Node $bare.name -DaemonPath $daemon -AllowedSigner "$TestDrive/private"
        }

        Join-Path $bare.root 'etc/vmproxy/allowed_signers' | Should -Not -FileContentMatch PRIVATE
    }

    It 'makes nodes join the fleet of a key' {
        $key = New-VmFleetKey "$TestDrive/fleet.pem"
        $key.Fingerprint | Should -Match '^[0-9a-f]{16}$'
        if (-not $IsWindows) { [IO.File]::GetUnixFileMode($key.Path) | Should -Be 'UserWrite, UserRead' }
        $null = Install-VmNode $node.name -DaemonPath $daemon
        Assert-OneError HarmNotAccepted Install-VmNode { Install-VmNode $node.name -DaemonPath $daemon -FleetKey $key.Path }

        (Install-VmNode $node.name -DaemonPath $daemon -FleetKey $key.Path, $env:VM_FLEET_KEY).Action | Should -Be Configured

        $sent = Get-FakeRequest $node -Like 'PUT /v1/fleet' | Select-Object -Last 1 -ExpandProperty body | ConvertFrom-Json
        $sent.authorities.Count | Should -Be 2
        $certificate = [Security.Cryptography.X509Certificates.X509Certificate2]::CreateFromPem($sent.certificate)
        $certificate.MatchesHostname('192.0.2.7') | Should -BeTrue
        $sent.certificate | Should -Not -BeIn $sent.authorities
    }

    It 'refuses a file that has no fleet key, and writes over none' {
        Assert-OneError FleetKeyInvalid Install-VmNode -Category InvalidData {
            Install-VmNode $node.name -DaemonPath $daemon -FleetKey $daemon
        }
        Assert-OneError FleetKeyNotWritten New-VmFleetKey -Category WriteError { New-VmFleetKey $daemon }
        (Get-FileHash $daemon).Hash | Should -Be (Get-FileHash (New-FakeDaemonFile "$TestDrive/same")).Hash
    }

    It 'asks before it removes the daemon' {
        $before = @(Get-FakeRequest $node).Count

        $result = Invoke-InSession { param($name) Uninstall-VmNode -Node $name } -ArgumentList $node.name

        $result.Errors | Should -BeNullOrEmpty
        $result.Questions.Count | Should -Be 1
        @(Get-FakeRequest $node).Count | Should -Be $before
    }
}

Describe 'Test-VmNode' -Tag Unit {
    It 'checks tools and the daemon' {
        Reset-FakeNode $node
        $checks = Test-VmNode -Node $node.name

        $system = 'Kernel', 'Architecture', 'glibc', 'Root', 'Addresses', 'Supervisor'
        $tools = 'libssl', 'libseccomp', 'libnftables', 'runc', 'nft', 'ip', 'rsync', 'ssh-keygen', 'unshare',
        '/usr/bin/unshare', 'flock', 'tar', 'find', 'cp', 'env', '/bin/rm', '/bin/sh', 'linux.uml'
        $checks.Check | Should -Be ($system + $tools + 'Daemon' + 'Signatures' + 'FleetKey')
        ($checks | Where-Object Check -EQ glibc).Detail | Should -Be (getconf GNU_LIBC_VERSION)
        ($checks | Where-Object Check -EQ libssl).Detail | Should -Exist
        $checks[-3].Passed | Should -BeTrue
        $checks[-2].Detail | Should -BeLike '*runs any release*'
        $checks[-1].Detail | Should -BeLike '*accepts no host as a peer*'
    }

    It 'fails for a daemon of another architecture, which Install-VmNode then refuses' {
        $bytes = [IO.File]::ReadAllBytes('/bin/true')
        # e_machine: x86-64 and AArch64 change places.
        $bytes[18] = 62 + 183 - $bytes[18]
        [IO.File]::WriteAllBytes("$TestDrive/foreign", $bytes)

        Test-VmNode $node.name -DaemonPath "$TestDrive/foreign" -Quiet | Should -BeExactly $false
        $fault = Assert-OneError UnsupportedNode Install-VmNode -PassThru {
            Install-VmNode $node.name -DaemonPath "$TestDrive/foreign"
        }
        "$fault" | Should -BeLike "*it has $(uname -m), but '*/foreign' is built for *"
    }

    It 'says only whether the daemon can run' {
        Test-VmNode -Node $node.name -Quiet | Should -BeExactly $true
    }
}
