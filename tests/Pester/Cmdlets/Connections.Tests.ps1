# Connect-VmNode, Get-VmNode, Disconnect-VmNode.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode -NotConnected
    $bare = Start-FakeNode -Bare
    # The options of an operator without ssh_config.
    $access = @{
        HostName = '127.0.0.1'; Port = $node.port; UserName = 'root'; ConfigPath = '/dev/null'
        KeyFilePath = $node.keyFile; KnownHostsPath = $node.knownHosts
    }
}

AfterAll { Stop-FakeNode $node, $bare }

Describe 'Connect-VmNode' -Tag Unit {
    AfterEach { Get-VmNode | Where-Object Name -NE $bare.name | Disconnect-VmNode }

    It 'finds a node by the padded name that it was connected with' {
        $name = "padded`r`n"
        $null = Connect-VmNode @access -Name $name

        (Get-VmNode $name).Name | Should -BeExactly padded
        Disconnect-VmNode $name
        Get-VmNode 'padded*' | Should -BeNullOrEmpty
    }

    It 'describes the node and its daemon' {
        $connected = Connect-VmNode $node.name -ConfigPath $node.configPath

        $connected.Name, $connected.IPAddress, $connected.DaemonVersion | Should -Be $node.name, '192.0.2.7', '0.7.0'
        $connected.IsConnected | Should -BeTrue
        $connected.HostName, $connected.SshPort, $connected.UserName | Should -Be '127.0.0.1', $node.port, 'root'
        (Get-VmNode $node.name).IPAddress | Should -Be '192.0.2.7'
    }

    It 'connects to many, and puts them out in the order that they were named' {
        ($bare.name, $node.name | Connect-VmNode -ConfigPath $node.configPath).Name | Should -Be $bare.name, $node.name
    }

    It 'takes the objects of a testbed' {
        $host1 = [pscustomobject]@{
            Name = 'bed'; Address = '127.0.0.1'; SshPort = $node.port; UserName = 'root'
            KeyFile = $node.keyFile; KnownHostsPath = $node.knownHosts
        }

        $connected = $host1 | Connect-VmNode -ConfigPath /dev/null

        $connected.Name | Should -Be 'bed'
        $connected | Disconnect-VmNode
        Assert-OneError NodeNotConnected Get-VmNode -Category ObjectNotFound -Target bed { Get-VmNode bed }
    }

    It 'takes its own objects' {
        $connected = Connect-VmNode $node.name -ConfigPath $node.configPath

        $again = $connected | Connect-VmNode -KeyFilePath $node.keyFile -KnownHostsPath $node.knownHosts -ConfigPath /dev/null

        $again.Name, $again.SshPort | Should -Be $node.name, $node.port
    }

    It 'takes the same name from another SSH configuration for another host' {
        foreach ($host1 in $node, $bare) {
            Set-Content "$TestDrive/$($host1.name)" 'Host twin', 'HostName 127.0.0.1', "Port $($host1.port)", 'User root',
                'IdentitiesOnly yes', "IdentityFile $($host1.keyFile)", "UserKnownHostsFile $($host1.knownHosts)"
        }
        $one = Connect-VmNode twin -ConfigPath "$TestDrive/$($node.name)"

        $other = Connect-VmNode twin -ConfigPath "$TestDrive/$($bare.name)"

        $one.SshPort, $other.SshPort | Should -Be $node.port, $bare.port
        Assert-OneError ConnectionLost Get-VmGuest -Target twin { $one | Get-VmGuest }
    }

    It 'keeps the connection that it has until a new one is up' {
        $connected = Connect-VmNode @access

        Assert-OneError AuthenticationFailed Connect-VmNode { Connect-VmNode @access -KeyFilePath $node.wrongKeyFile -Force }

        $connected.IsConnected | Should -BeTrue
        $connected | Get-VmGuest | Should -BeNullOrEmpty
        (Get-VmNode $access.HostName).IsConnected | Should -BeTrue
    }

    It 'replaces a connection that turns out to be <_>' -ForEach 'stalled', 'reset' {
        $socket = { ss -Htnp state established "sport = :$($node.port)" }
        Wait-Until { -not (& $socket) } -Because 'earlier connections are closed'
        $old = Connect-VmNode @access
        $session = [regex]::Match((& $socket), 'pid=(\d+)').Groups[1].Value
        sh -c "kill -STOP $session"
        try {
            $run = Start-InSession { param($access) Connect-VmNode @access -WarningAction Stop } -ArgumentList $access
            if ($_ -eq 'reset') {
                Wait-Until { (& $socket) -notmatch '^0 ' } -Because 'a request waits in the socket'
                Stop-Process -Id $session
            }

            $run.Result().Errors | Should -BeNullOrEmpty
            $old.IsConnected, (Get-VmNode $access.HostName).IsConnected | Should -Be $false, $true
        }
        finally { Stop-Process -Id $session -ErrorAction Ignore }
    }

    It 'says that a key is not accepted' {
        Assert-OneError AuthenticationFailed Connect-VmNode -Category AuthenticationError -Target '127.0.0.1' {
            Connect-VmNode @access -KeyFilePath $node.wrongKeyFile
        }
    }

    It 'says that a host is not known' {
        Assert-OneError UnknownHost Connect-VmNode -Category ObjectNotFound -Target 'no-such-host.invalid' {
            Connect-VmNode no-such-host.invalid -ConfigPath /dev/null
        }
    }

    It 'says that nothing answers at the port' {
        $listener = [Net.Sockets.TcpListener]::new([Net.IPAddress]::Loopback, 0)
        $listener.Start()
        $free = $listener.LocalEndpoint.Port
        $listener.Stop()
        $access.Port = $free

        try { Assert-OneError HostUnreachable Connect-VmNode {
            Connect-VmNode @access } -Category ConnectionError -Target '127.0.0.1'
        }
        finally { $access.Port = $node.port }
    }

    It 'does not inherit the failure of an attempt in another runspace' {
        $silent = [Net.Sockets.TcpListener]::new([Net.IPAddress]::Loopback, 0)
        $silent.Start()
        try {
            $other = $access + @{ TimeoutSec = 3 }
            $other.Port = $silent.LocalEndpoint.Port
            $first = Start-InSession { param($other) Connect-VmNode @other } -ArgumentList $other
            $null = Wait-Until { $silent.Pending() } -Because 'the first attempt has begun'

            (Connect-VmNode @access -ErrorAction Stop).IsConnected | Should -BeTrue
            "$($first.Result().Errors)" | Should -BeLike '*did not respond in 3 s*'
        }
        finally { $silent.Stop() }
    }

    It 'refuses a host with another key, where new keys are accepted: <_>' -ForEach $false, $true {
        $known = Join-Path $TestDrive 'known_hosts'
        Set-Content $known "[127.0.0.1]:$($node.port) $(Get-Content "$($node.wrongKeyFile).pub")"

        Assert-OneError HostKeyMismatch Connect-VmNode -Category SecurityError -Target '127.0.0.1' {
            Connect-VmNode @access -KnownHostsPath $known -AcceptNewHostKey:$_
        }
    }

    It 'refuses a host whose key is not known, unless new keys are accepted' {
        $known = Join-Path $TestDrive 'empty_hosts'
        Set-Content $known ''

        Assert-OneError HostKeyUnknown Connect-VmNode -Category SecurityError -Target '127.0.0.1' {
            Connect-VmNode @access -KnownHostsPath $known
        }
        Connect-VmNode @access -KnownHostsPath $known -AcceptNewHostKey | Should -HaveCount 1
        Get-Content $known -Raw | Should -BeLike "*$($node.port)*"
    }

    It 'takes one name for one host only' {
        Assert-OneError NameForManyHosts Connect-VmNode -Category InvalidArgument -Target c { Connect-VmNode a, b -Name c }
    }
}

Describe 'Nodes by name' -Tag Unit {
    It 'reports each node that fails, and goes on with the others' {
        $errors = $null
        Get-VmGuest -Node $bare.name, 'no-such-host.invalid' -ErrorVariable errors -ErrorAction SilentlyContinue

        $errors = $errors | Sort-Object FullyQualifiedErrorId
        $errors.FullyQualifiedErrorId | Should -Be @(
            'DaemonNotInstalled,VersionManager.Cmdlets.GetVmGuestCommand', 'UnknownHost,VersionManager.Cmdlets.GetVmGuestCommand')
        $errors.TargetObject | Should -Be $bare.name, 'no-such-host.invalid'
    }

    It 'says that no node is connected, where none is named' {
        Get-VmNode | Disconnect-VmNode
        try { Assert-OneError NoNodeConnected Get-VmGuest { Get-VmGuest } -Category ObjectNotFound }
        finally { $null = Connect-VmNode $bare.name -ConfigPath $bare.configPath }
    }
}

Describe 'Get-VmNode' -Tag Unit {
    BeforeAll { $null = Connect-VmNode $node.name -ConfigPath $node.configPath }

    It 'puts out a node that does not answer, after a warning' {
        Set-FakeAnswer $node 'GET /v1/node' (New-HeldAnswer '{}')
        $clock = [Diagnostics.Stopwatch]::StartNew()

        $result = Invoke-InSession { Get-VmNode -ErrorAction Stop }

        $clock.Elapsed.TotalSeconds | Should -BeLessThan 60
        $result.Output.Name | Should -Be ($bare.name, $node.name | Sort-Object)
        $result.Warnings | Should -BeLike "$($node.name): it did not respond*"
        Reset-FakeNode $node
    }

    It 'returns nothing without connections, and warns if a pipeline is left without input' {
        Get-VmNode | Disconnect-VmNode
        try {
            @(Get-VmNode -ErrorAction Stop -WarningAction Stop).Count | Should -Be 0
            $result = Invoke-InSession { Get-VmNode | Get-VmGuest }
            $result.Errors | Should -BeNullOrEmpty
            $result.Warnings | Should -BeLike 'No node is connected*'
            Get-VmNode * | Should -BeNullOrEmpty
        }
        finally { $null = Connect-VmNode $bare.name -ConfigPath $bare.configPath }
    }
}

Describe 'Disconnect-VmNode' -Tag Unit {
    It 'says what it would do' {
        $result = Invoke-InSession { param($name) Disconnect-VmNode $name -WhatIf } -ArgumentList $bare.name

        $result.Errors | Should -BeNullOrEmpty
        $result.Lines | Should -Contain (New-WhatIfLine Disconnect $bare.name)
        (Get-VmNode $bare.name).IsConnected | Should -BeTrue
    }

    It 'says that a node is not connected' {
        Assert-OneError NodeNotConnected Disconnect-VmNode -Category ObjectNotFound -Target nobody {
            Disconnect-VmNode nobody, $bare.name -ErrorAction Stop
        }
        (Get-VmNode *).Name | Should -Not -Contain $bare.name
    }
}
