# Guests that have the host's IPv6 address too, with a program of Debian that gossips its own address.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $testbed = "ip6-$PID"
    $hosts = & (Get-RepositoryScript 'New-Testbed.ps1') -Name $testbed -Nodes 3
    foreach ($index in 0..2) {
        $at = $hosts[$index]
        & ssh -i $at.KeyFile -o "UserKnownHostsFile=$($at.KnownHostsPath)" "root@$($at.Address)" (
            "ip addr add fd77::$($index + 1)/64 dev eth0 nodad")
    }
    $nodes = @($hosts | Connect-VmNode)
    $null = Install-VmNode $nodes -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -IPv6
}

AfterAll {
    $nodes | Disconnect-VmNode
    & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name $testbed
}

Describe 'Guests with IPv6' -Tag Long {
    It 'are told apart by version, though all speak from the hosts'' addresses' {
        $nodes.IPv6Address | Should -Be 'fd77::1', 'fd77::2', 'fd77::3'
        $start = @(
            '#!/bin/sh'
            'exec serf agent -node "$VM_ADDRESS6" -bind "[$VM_ADDRESS6]" -tag "version=$VM_VERSION" -retry-interval 1s \'
            '    -retry-join "[fd77::1]" -retry-join "[fd77::2]" -retry-join "[fd77::3]"'
        ) -join "`n"
        $versions = '1.0', '2.0'
        foreach ($version in $versions) {
            $folder = New-Item -ItemType Directory "$TestDrive/gossip-$version"
            $null = New-Item "$folder/start.sh" -Value "$start`n"
            $with = @{ Start = '/bin/sh', 'start.sh'; Port = 'tcp/7946', 'udp/7946' }
            $release = New-AppRelease $folder -Application gossip -Version $version @with
            ($release | Publish-AppVersion -Node $nodes | Wait-AppUpgrade).State | Should -Be Succeeded, Succeeded, Succeeded
        }

        foreach ($version in $versions) {
            foreach ($node in $nodes) {
                $null = Wait-Until -Because "$node of $version reaches all" -Is { "$_" -match 'live members: 3.*Successfully' } {
                    # Until all are there, serf ends with an error.
                    Invoke-VmGuest gossip $version -Node $node -Command serf, reachability -ErrorAction Ignore
                }
                $members = 'serf members | grep -c "alive.*version=$VM_VERSION"'
                Invoke-VmGuest gossip $version -Node $node -Command bash, -c, $members | Should -Be 3
            }
        }
    }
}
