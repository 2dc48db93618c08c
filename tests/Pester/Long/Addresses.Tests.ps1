# Nodes that speak with each other in a network of their own, here one that encrypts, while clients come by another one.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes = $fleet.Nodes[0, 1]
    $daemon = Get-BuiltFile 'vmproxy/vmproxy'
    $vault = New-TestRelease vault 1.0 -With @{ Start = 'run.sh'; Port = 'tcp/7321' }
    Publish-TestVersion $vault -Application vault -Version 1.0 -Node $nodes

    $keys = foreach ($index in 0, 1) { Invoke-TestNode $index 'umask 077; wg genkey | tee /tmp/wg.key | wg pubkey' }
    foreach ($index in 0, 1) {
        $peer = 1 - $index
        $null = Invoke-TestNode $index (
            'wireguard-go wg0 >/dev/null 2>&1 </dev/null; until wg show wg0 >/dev/null 2>&1; do sleep 0.1; done; ' +
            "wg set wg0 private-key /tmp/wg.key listen-port 51820 peer $($keys[$peer]) " +
            "allowed-ips 10.9.0.$($peer + 1)/32 endpoint $($fleet.Hosts[$peer].Address):51820; " +
            "ip addr add 10.9.0.$($index + 1)/24 dev wg0; ip link set wg0 up"
        )
    }
    $moved = Install-VmNode $nodes -DaemonPath $daemon -Address 10.9.0.0/24
}

AfterAll {
    foreach ($index in 0, 1) { $null = Invoke-TestNode $index 'ip link del wg0; rm /etc/vmproxy/vmproxy.json /tmp/wg.key' }
    $null = Install-VmNode $nodes -DaemonPath $daemon -Force
    Wait-Until { (Get-AppVersion vault -Node $nodes).State } -Is { "$_" -eq 'Running Running' } -Because 'the guests start anew'
}

Describe 'Nodes in another network than their clients' -Tag Long {
    It 'have the addresses of that network, and their guests too' {
        $moved | Sort-Object Node | ForEach-Object IPAddress | Should -Be '10.9.0.1', '10.9.0.2'
        Wait-Until { (Get-AppVersion vault -Node $nodes).State } -Is { "$_" -eq 'Running Running' } -Because 'guests start anew'
        Invoke-VmGuest vault 1.0 -Node $nodes[0] -Command ip, -4, -o, addr, show, eth0 | Should -BeLike '*inet 10.9.0.1/24*'
    }

    It 'send what their applications say through it' {
        $received = { [long]((Invoke-TestNode 1 'wg show wg0 transfer') -split '\s+')[1] }
        $before = & $received

        Invoke-VmGuest vault 1.0 -Node $nodes[0] -Command bash, -c, (
            'head -c 1000000 /dev/zero | busybox nc -w 3 10.9.0.2 7321 | wc -c'
        ) | Should -Be 1000000

        (& $received) - $before | Should -BeGreaterThan 1000000
    }

    It 'serve clients at every address of the host' {
        foreach ($at in $fleet.Hosts[0, 1]) {
            $client = [Net.Sockets.TcpClient]::new($at.Address, 7321)
            $stream = $client.GetStream()
            $stream.Write([byte[]](104, 105, 10))
            [IO.StreamReader]::new($stream).ReadLine() | Should -Be hi
            $client.Dispose()
        }
    }
}
