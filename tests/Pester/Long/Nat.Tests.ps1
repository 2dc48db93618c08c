# Three nodes, of which two are behind 1:1 NAT and even have the same private address.

Describe 'Nodes behind 1:1 NAT' -Tag Long {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'EtcdFleet.ps1')
        $private = '192.168.77.10'
        $routers = [Collections.Generic.List[string]]::new()

        # Gives the node's link and address to a router, and the node a private address behind it. The router has no hairpin.
        function Move-BehindNat {
            param([pscustomobject] $TestHost)
            $routers.Add("vmnat-$($TestHost.Name)")
            $listen = "ip addr add $private/24 dev eth0 && /usr/sbin/sshd -o ListenAddress=$private"
            $null = Invoke-VmTestbedCommand $TestHost $listen
            $script = @'
node=$1 router=$2 public=$3 private=$4
ip netns add $router
ip -n $node link set eth0 netns $router
ip -n $router link add inside type veth peer name eth0 netns $node
ip -n $router addr add $public/24 dev eth0
ip -n $router addr add 192.168.77.1/24 dev inside
ip -n $node addr add $private/24 dev eth0
ip -n $router link set eth0 up
ip -n $router link set inside up
ip -n $node link set eth0 up
ip -n $node route add default via 192.168.77.1
ip netns exec $router sysctl -qw net.ipv4.ip_forward=1
ip netns exec $router nft -f - <<RULES
table ip nat {
  chain in { type nat hook prerouting priority dstnat; iifname eth0 ip daddr $public dnat to $private; }
  chain out { type nat hook postrouting priority srcnat; oifname eth0 snat to $public; }
}
RULES
'@
            $output = & sh -ec $script sh "vmt-$($TestHost.Name)" $routers[-1] $TestHost.Address $private 2>&1
            if ($LASTEXITCODE) { throw "The NAT of $($TestHost.Name) was not set up: $output" }
        }

        function New-SerfRelease {
            param([version] $Version)
            $folder = Join-Path $TestDrive "serf-$Version"
            Copy-Item "$root/samples/Programs/serf" $folder -Recurse
            Set-Content "$folder/hosts" $addresses
            $with = Import-PowerShellDataFile "$root/samples/Programs/serf.psd1"
            New-AppRelease $folder -Application serf -Version $Version -SigningKey $demo.SigningKey @with
        }

        function Wait-SerfGroup {
            param([version] $Version)
            $members = $addresses | ForEach-Object { "$_ ${_}:7946 alive version=$Version" }
            foreach ($node in $demo.VmNodes) {
                $null = Wait-Until -Because "the members of $Version have met" -Is { -not (Compare-Object $_ $members) } {
                    @((Invoke-VmGuest serf $Version -Node $node -Command serf, members) -replace '\s+', ' ' | ForEach-Object Trim)
                }
            }
        }

        $demo = New-EtcdDemo -Nodes 3
        Start-DemoTestbed -Demo $demo
        $demo.VmNodes | Disconnect-VmNode
        $addresses = $demo.Hosts.ForEach('Address')
        foreach ($behind in $demo.Hosts[0, 1]) { Move-BehindNat $behind }
        $advertised = @{ Name = 'AdvertisedAddress'; Expression = { if ($_.Address -ne $addresses[2]) { $_.Address } } }
        $demo.Hosts | Select-Object Name, Address, UserName, KeyFile, KnownHostsPath, $advertised |
            Export-Csv "$TestDrive/hosts.csv"
        $demo.VmNodes = @(Connect-VmNode -Inventory "$TestDrive/hosts.csv")
        Install-DemoDaemon -Demo $demo
        $install = @{ DaemonPath = "$root/out/vmproxy/vmproxy"; FleetKey = Join-Path $demo.Folder fleet.pem }
    }

    AfterAll {
        Close-Demo -Demo $demo
        foreach ($router in $routers) { & ip netns delete $router }
    }

    It 'get their addresses from the inventory, or from a script block' {
        $demo.VmNodes.IPAddress | Should -Be $addresses
        $demo.VmNodes.InterfaceAddress | Should -Be $private, $private, $addresses[2]

        $again = $demo.VmNodes[0, 1] | Install-VmNode @install -AdvertisedAddress { $_.HostName } -Address 192.168.77.0/24
        $again.IPAddress | Should -Be $addresses[0, 1]
        ($demo.VmNodes | Install-VmNode @install).Action | Should -Be Unchanged, Unchanged, Unchanged
    }

    It 'are not changed by <Mistake>' -ForEach @(
        @{ Mistake = 'one address for several nodes'; Address = '203.0.113.7'; Message = '*cannot both advertise*' }
        @{ Mistake = 'a host name'; Address = 'node.example.org'; Message = '*must be the IPv4 address*' }
    ) {
        { $demo.VmNodes | Install-VmNode @install -AdvertisedAddress $Address } |
            Should -Throw $Message -ErrorId 'AddressInvalid,*'
        (Get-VmNode $demo.VmNodes.Name).IPAddress | Should -Be $addresses
    }

    It 'name the setting while it is missing' {
        $node = $demo.VmNodes[0]
        $null = New-SerfRelease 1.0 | Publish-AppVersion -Node $demo.VmNodes
        try {
            $null = Install-VmNode $node @install -AdvertisedAddress off -WarningAction Ignore

            $null = Wait-Until -Because 'a peer refuses the node' {
                (Get-VmNode $node.Name).Warnings -like "*1:1 NAT*Install-VmNode -AdvertisedAddress $($addresses[0])*"
            }
        }
        finally { $null = Install-VmNode $node @install }
        $node.IPAddress | Should -Be $addresses[0]
    }

    It 'spread and roll out versions of Serf, which gossip apart' {
        Wait-SerfGroup 1.0

        $null = New-SerfRelease 2.0 | Publish-AppVersion -Node $demo.VmNodes[0]
        ($demo.VmNodes | Wait-AppUpgrade serf 2.0 -TimeoutSeconds 120).State | Should -Be Succeeded, Succeeded, Succeeded
        Wait-SerfGroup 2.0
        $null = $demo.VmNodes | Invoke-AppUpgrade (New-SerfRelease 3.0).Path -ObserveSec 0 -MinimumSample 0 -ErrorAction Stop

        foreach ($version in '1.0', '2.0', '3.0') { Wait-SerfGroup $version }
    }

    It 'move a cluster of etcd to a new version and back, with its data' {
        Start-CutoverService -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0) -Megabytes 1
        Publish-StandbyRelease -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 2.0)

        foreach ($version in '2.0', '1.0') {
            Invoke-Etcdctl put, written, "before $version" -Index 1
            Switch-Etcd $version

            $traffic = Get-AppTraffic etcd -Node $demo.VmNodes
            $traffic.Active | Should -Be $version, $version, $version
            foreach ($view in $traffic) { $view.Members | Sort-Object | Should -Be $addresses }
            Assert-EtcdValue written "before $version"
            Assert-EtcdData -Demo $demo
        }
    }
}
