# Programs of Debian, unmodified, from the release folders of samples/Programs: two versions of each at once, on the same nodes
# and ports.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $addresses = @($fleet.Hosts | ForEach-Object Address)
    $versions = '1.0', '2.0'
    $programs = Join-Path $PSScriptRoot '../../../samples/Programs'

    function Publish-Program {
        param([string] $Name, [string] $Version, [hashtable] $Files = @{})
        $script:published = $Name
        $folder = Join-Path $fleet.Releases "$Name-$Version"
        Copy-Item (Join-Path $programs $Name) $folder -Recurse
        Set-Content (Join-Path $folder hosts) $addresses
        foreach ($file in $Files.Keys) { $null = New-Item (Join-Path $folder $file) -Value $Files[$file] -Force }
        $with = Import-PowerShellDataFile (Join-Path $programs "$Name.psd1")
        if ($with['State']) { $with.Environment = @{ ACCEPT_FINDINGS = 'Loss' } }
        $null = New-AppRelease $folder -Application $Name -Version $Version @with
        Publish-TestVersion $folder -Application $Name -Version $Version
    }

    # What a shell command in the guest of a version prints on each node.
    function Invoke-Program {
        param([string] $Name, [string] $Version, [string] $Command, [string[]] $Node = $fleet.Nodes)
        Invoke-VmGuest $Name $Version -Node $Node -Command bash, -c, $Command
    }
}

Describe 'Two versions of a program of Debian' -Tag Long {
    AfterEach {
        # Other tests share the nodes, and the processors.
        foreach ($version in $versions) {
            $null = Stop-AppVersion $script:published $version -Node $fleet.Nodes -NotObsolete -DrainSec 0 -Force `
                -Accept Access, Loss, WrongResult `
                -WarningAction Ignore
        }
    }

    It 'are two clusters of etcd, each with its own data' {
        foreach ($version in $versions) { Publish-Program etcd $version }
        foreach ($version in $versions) { Invoke-Program etcd $version "etcdctl put of $version" $fleet.Nodes[0] }

        foreach ($version in $versions) {
            Invoke-Program etcd $version 'etcdctl get of --print-value-only' | Should -Be $version, $version, $version
            Invoke-Program etcd $version 'etcdctl endpoint health --cluster 2>&1 | grep -c "is healthy"' | Should -Be 3, 3, 3
        }
    }

    It 'are two clusters of NATS, whose members know each other by their hosts'' addresses' {
        foreach ($version in $versions) { Publish-Program nats $version }

        foreach ($version in $versions) {
            foreach ($index in 0..2) {
                $others = @($addresses | Where-Object { $_ -ne $addresses[$index] })
                $null = Wait-Until -Because "the servers of $version are connected" -Is { -not (Compare-Object $_ $others) } {
                    $routes = Invoke-Program nats $version 'busybox wget -qO- http://127.0.0.1:8222/routez' $fleet.Nodes[$index]
                    @(($routes | ConvertFrom-Json).routes.ip)
                }
            }
        }
    }

    It 'gossip in two groups of serf' {
        foreach ($version in $versions) { Publish-Program serf $version }

        foreach ($version in $versions) {
            $members = $addresses | ForEach-Object { "$_ ${_}:7946 alive version=$version" } | Sort-Object
            foreach ($node in $fleet.Nodes) {
                $null = Wait-Until -Because "the members of $version have met" -Is { -not (Compare-Object $_ $members) } {
                    @((Invoke-Program serf $version 'serf members' $node) -replace '\s+', ' ' | ForEach-Object Trim)
                }
            }
        }
    }

    It 'are two clusters of Ganglia, whose monitors find each other by multicast' {
        foreach ($version in $versions) { Publish-Program ganglia $version }

        foreach ($version in $versions) {
            foreach ($node in $fleet.Nodes) {
                $null = Wait-Until -Because "the monitors of $version have met" -Is { -not (Compare-Object $_ $addresses) } {
                    $cluster = ([xml](Invoke-Program ganglia $version 'cat </dev/tcp/127.0.0.1/8649' $node)).GANGLIA_XML.CLUSTER
                    $cluster.NAME | Should -Be $version
                    @($cluster.HOST.IP)
                }
            }
        }
    }

    It 'are two networks of OpenDHT, whose nodes tell each other the addresses of all' {
        foreach ($version in $versions) { Publish-Program opendht $version }
        # When its input ends, the client waits for what it has begun, without a limit of its own, also when it is told to end.
        $client = '{ sleep 1; echo "$1"; sleep 2; } | timeout --signal=KILL 20 dhtnode -b 127.0.0.1:4222 || true'

        foreach ($version in $versions) {
            $null = Wait-Until -Because "$version has a value" -Is { "$_" -match 'Put: success' } {
                Invoke-Program opendht $version "set 'p key of-$version'; $client" $fleet.Nodes[0]
            }
        }

        # On a busy machine the client may end before its answer comes.
        foreach ($version in $versions) {
            foreach ($node in $fleet.Nodes) {
                $found = Wait-Until -Because "$node finds the value of $version" -Is { "$_" -match 'of-' } {
                    Invoke-Program opendht $version "set 'g key'; $client" $node
                }
                "$found" | Should -Match "of-$version"
                "$found" | Should -Not -Match "of-(?!$version)"
            }
        }
    }

    It 'are two replicated redis, whose sentinels have met' {
        foreach ($version in $versions) { Publish-Program sentinel $version }

        foreach ($version in $versions) {
            foreach ($node in $fleet.Nodes) {
                $null = Wait-Until -Because "the sentinels of $version have met" -Is { $_ -match 'slaves=2,sentinels=3' } {
                    "$(Invoke-Program sentinel $version 'redis-cli -p 26379 info sentinel' $node)"
                }
            }
            # The answer is the number of replicas that have the value.
            Invoke-Program sentinel $version "redis-cli set of $version; redis-cli wait 2 5000" $fleet.Nodes[0] | Should -Be OK, 2
        }
        foreach ($version in $versions) {
            Invoke-Program sentinel $version 'redis-cli get of' | Should -Be $version, $version, $version
        }
    }

    It 'are two ensembles of ZooKeeper, each with a leader' {
        foreach ($version in $versions) { Publish-Program zookeeper $version }

        foreach ($version in $versions) {
            $modes = Invoke-Program zookeeper $version 'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; grep ^Mode: <&3'
            $modes | Sort-Object | Should -Be 'Mode: follower', 'Mode: follower', 'Mode: leader'
        }
    }

    It 'are two clusters of RabbitMQ' {
        foreach ($version in $versions) { Publish-Program rabbitmq $version @{ cookie = "secret of $version" } }
        $command = 'HOME=$VM_STATE /usr/lib/rabbitmq/bin/rabbitmqctl --longnames --node rabbit@$VM_ADDRESS ' +
            '--quiet cluster_status --formatter json'

        foreach ($version in $versions) {
            $names = Invoke-Program rabbitmq $version $command $fleet.Nodes[0]
            ($names | ConvertFrom-Json).running_nodes | Sort-Object | Should -Be ($addresses | ForEach-Object { "rabbit@$_" })
        }
    }

    It 'are two name servers at port 53, each with its own names' {
        foreach ($version in $versions) { Publish-Program dnsmasq $version }

        foreach ($version in $versions) {
            foreach ($address in $addresses) {
                "$(Invoke-Program dnsmasq $version "busybox nslookup -type=txt release $address" $fleet.Nodes[0])" |
                    Should -Match "text = `"$([regex]::Escape($version))`""
            }
        }
    }

    It 'serve their own files by TFTP, which answers from other ports' {
        foreach ($version in $versions) { Publish-Program tftp $version @{ 'files/release' = "This is $version. " * 1000 } }

        foreach ($version in $versions) {
            foreach ($address in $addresses) {
                Invoke-Program tftp $version "cd /tmp && tftp $address -c get release && cut -c 1-11 release" |
                    Should -Be (, "This is $version" * 3)
            }
        }
    }
}
