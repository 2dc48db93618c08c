# A daemon without a fleet key has no peers. A host with another key learns nothing and changes nothing, even if it was a peer.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $members, $stranger = $fleet.Nodes[0, 1], $fleet.Nodes[2]
    $daemon = @{ DaemonPath = Get-BuiltFile 'vmproxy/vmproxy'; WarningAction = 'SilentlyContinue' }
    $key = $env:VM_FLEET_KEY

    function New-EchoRelease([string] $Version, [switch] $Clustered) {
        $with = @{ Start = 'run.sh'; Port = 'tcp/7270' } + ($Clustered ? @{ Clustered = $true; Strategy = 'Cutover' } : @{})
        New-TestRelease -Application member -Version $Version -With $with
    }

    # Asks the guest on a node from that on the first, as its version.
    function Get-Echo([int] $Index = 1) {
        $guest = Get-VmGuest member -Node $members[0] | Sort-Object Version | Select-Object -Last 1
        $ask = "echo hello | nsenter -t $($guest.Pid) -n busybox nc -w 5 $($fleet.Hosts[$Index].Address) 7270"
        Invoke-TestNode 0 $ask -AllowFailure
    }

    # Restarts a daemon without its key, once it has saved the peer that the test needs.
    function Remove-Key([int] $Index, [int] $Peer) {
        $saved = "grep -cF '`"$($fleet.Hosts[$Peer].Address)`"' /var/lib/vmproxy/state/peers.json"
        Wait-Until { Invoke-TestNode $Index $saved -AllowFailure } -Is { $_ -gt 0 } -Because 'the peer is saved'
        $null = Invoke-TestNode $Index ('p=$(cat /run/vmproxy/vmproxy.pid); kill $p; ' +
            'while grep -qs . /proc/$p/cmdline; do sleep 0.1; done; rm /var/lib/vmproxy/state/fleet.json; ' +
            'setsid /usr/local/bin/vmproxy serve >>/var/log/vmproxy.log 2>&1 </dev/null & echo $! >/run/vmproxy/vmproxy.pid; ' +
            'timeout 60 sh -c "until vmproxy call GET /v1/node; do sleep 0.1; done"')
    }

    function Assert-NotFetched([string] $Node, [string] $Version, [int] $Source, [string] $Reason) {
        $null = Sync-AppVersion member $Version -Node $Node -Source $fleet.Hosts[$Source].Address
        Wait-Until { Get-AppUpgrade member $Version -Node $Node } -Is { $_.Reason -like $Reason } -Because 'it is no peer'
        $null = Stop-AppUpgrade member $Version -Node $Node -Confirm:$false
    }
}

AfterAll {
    foreach ($version in '1.0', '2.0') {
        $null = Stop-AppVersion member $version -Node $members -Force -Accept Access, Loss, WrongResult -DrainSec 0
    }
    $null = Install-VmNode $fleet.Nodes -FleetKey $key -Accept FleetKeyReplaced @daemon
}

Describe 'A fleet' -Tag Integration {
    It 'has one key without an option' {
        Publish-TestVersion (New-EchoRelease 1.0) -Application member -Version 1.0 -Node $fleet.Nodes

        (Get-VmNode $fleet.Nodes).FleetKeys | Group-Object | ForEach-Object Count | Should -Be 3
        (Get-Echo 1), (Get-Echo 2) | Should -Be hello, hello
    }

    It 'has no peer in a daemon without the key, and says so' {
        Remove-Key 2 -Peer 0

        Get-Echo 2 | Should -Not -Contain hello
        Assert-NotFetched $stranger 2.0 -Source 0 -Reason '*no fleet key*'
        $null = Get-VmNode $stranger
        { Publish-AppVersion (New-EchoRelease 9.0 -Clustered) -Node $fleet.Nodes -ErrorAction Stop } |
            Should -Throw "*no fleet key on $stranger*MembersNotPeers*"
    }

    It 'keeps the connections to earlier peers when it gets its key, and names them' {
        Remove-Key 0 -Peer 2
        $null = Install-VmNode $stranger -FleetKey (New-VmFleetKey "$TestDrive/stranger.pem").Path @daemon

        (Install-VmNode $members[0] @daemon -WarningVariable said).Action | Should -Be Configured

        "$said" | Should -BeLike "*different fleet keys*$stranger*earlier peers $($fleet.Hosts[2].Address) lack*"
        (Get-Echo 1), (Get-Echo 2) | Should -Be hello, hello
    }

    It 'spreads new versions among its members' {
        $null = Publish-AppVersion (New-EchoRelease 2.0) -Node $members[0]
        $null = Get-Echo
        $upgrade = Wait-AppUpgrade member 2.0 -Node $members[1] -TimeoutSeconds 60
        "$($upgrade.State)", $upgrade.Source | Should -Be Succeeded, $fleet.Hosts[0].Address
    }

    It 'gives an earlier peer with another key no release, and takes neither its tombstones nor its releases' {
        # Before a node fetches a version, it exchanges tombstones with the source.
        $null = Stop-AppVersion member 1.0 -Node $stranger -RemoveState -Force -Accept StopsApplication
        Assert-NotFetched $stranger 2.0 -Source 0 -Reason '*does not prove*'
        $null = Publish-AppVersion (New-EchoRelease 3.0) -Node $stranger -NoStart
        Assert-NotFetched $members[0] 3.0 -Source 2 -Reason '*does not prove*'

        "$((Get-AppVersion member 1.0 -Node $members[0]).State)" | Should -Be Running
    }

    It 'changes its key while its versions go on, and a host with the old key is a stranger then' {
        $null = Install-VmNode $stranger -FleetKey $key -Accept FleetKeyReplaced @daemon
        $next = (New-VmFleetKey (Join-Path $TestDrive 'next.pem')).Path
        foreach ($keys in ($next, $key), (, $next)) {
            foreach ($node in $members) {
                (Install-VmNode $node -FleetKey $keys @daemon).Action | Should -Be Configured
                Get-Echo | Should -Be hello
            }
        }

        Assert-NotFetched $members[0] 3.0 -Source 2 -Reason '*does not prove*'
    }
}
