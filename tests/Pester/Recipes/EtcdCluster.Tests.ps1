# The etcd recipe on three members: long pauses, aborted cutovers and excluded members.

Describe 'The etcd recipe in a cluster' -Tag Recipes {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'EtcdFleet.ps1')
        $demo = New-EtcdDemo -Nodes 3
        Start-CutoverFleet -Demo $demo
        Start-CutoverService -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0) -Megabytes 1
        $newer = Initialize-CutoverRelease -Demo $demo -Version 2.0
        $copy = '/bin/bash', '-ec', '[ $VM_PHASE != final ] || eval "$BEFORE_COPY"; recipe/copy.sh'
        Publish-StandbyRelease -Demo $demo -Release (New-AppRelease @newer -MigrateHook $copy)

        # Runs a shell command on the last node, once the second node has restored its snapshot.
        function Set-CopyFault {
            param([string] $Command)
            $wait = "until curl -fsm 5 --noproxy '*' $($demo.Hosts[1].Address):2380/members; do sleep 0.1; done"
            $null = Set-AppSetting etcd BEFORE_COPY "$wait; $Command" -Node $demo.VmNodes[2]
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    AfterEach {
        $null = Set-AppSetting etcd BEFORE_COPY 'true' -Node $demo.VmNodes[2]
        Switch-Etcd 1.0
        Assert-EtcdData -Demo $demo
    }

    It 'keeps a lease through a longer pause that is <Outcome>, and lets it expire afterwards' -ForEach @(
        @{ Outcome = 'committed'; Status = 'true'; Active = '2.0' }
        @{ Outcome = 'aborted'; Status = 'false'; Active = '1.0' }
    ) {
        Set-CopyFault "sleep 12; $Status"
        $lease = (Invoke-Etcdctl lease, grant, 10).Split(' ')[1]
        Invoke-Etcdctl put, leased, alive, --lease, $lease

        $null = Switch-AppVersion etcd 2.0 -Node $demo.VmNodes -MaxPause 0:02:00 -ErrorAction SilentlyContinue

        (Get-AppTraffic etcd -Node $demo.VmNodes[0]).Active | Should -Be $Active
        Assert-EtcdValue leased alive
        Wait-Until { -not (Invoke-Etcdctl get, leased) } -Because 'the lease expires'
    }

    It 'aborts if the members restore different revisions' {
        $etcdctl = 'etcdctl --endpoints $VM_PREDECESSOR_ADDRESS:2379'
        Set-CopyFault "until $etcdctl alarm disarm && $etcdctl put late write; do :; done"

        { Switch-Etcd 2.0 } | Should -Throw '*the source*'

        Assert-EtcdValue late write
    }

    It 'recovers when a guest dies with only some members restored' {
        Switch-Etcd 2.0
        Invoke-Etcdctl put, only-in-target, old
        Switch-Etcd 1.0
        Invoke-Etcdctl del, only-in-target
        Set-CopyFault 'kill -KILL $(pgrep --oldest --parent 1); false'

        { Switch-Etcd 2.0 } | Should -Throw

        $null = Set-AppSetting etcd BEFORE_COPY 'true' -Node $demo.VmNodes[2]
        Wait-Until { (Get-AppVersion etcd 2.0 -Node $demo.VmNodes[2]).State -eq 'Running' } -Because 'the guest is healthy'
        Switch-Etcd 2.0 @{ SkipMigration = $true; AcceptDataLoss = $true }
        Assert-EtcdValue only-in-target old
        Switch-Etcd 1.0 @{ SkipMigration = $true; AcceptDataLoss = $true }
        Switch-Etcd 2.0
        Invoke-Etcdctl get, only-in-target | Should -BeNullOrEmpty
    }

    It 'gives the data to a member that was excluded from the switch to <To>' -ForEach @(
        @{ From = '1.0'; To = '2.0' }
        @{ From = '2.0'; To = '1.0' }
    ) {
        Switch-Etcd $From
        Stop-DemoNode -Demo $demo -Index 2
        Wait-Until { & /usr/bin/etcdctl --endpoints "$($demo.Hosts[0].Address):2379" put a b 2>$null } -Because 'a leader exists'
        Switch-Etcd $To @{ Exclude = $demo.Hosts[2].Address }
        Invoke-Etcdctl put, missed, $To
        Start-DemoNode -Demo $demo -Index 2
        Wait-Until -Because 'both guests run' {
            @(Get-AppVersion etcd -Node $demo.VmNodes[2] | Where-Object State -EQ Running).Count -eq 2
        }

        Switch-Etcd $To @{ Include = $demo.Hosts[2].Address }

        Assert-EtcdValue missed $To
    }

    It 'replaces a member that lost its log after it had joined' {
        Switch-Etcd 2.0
        Invoke-Etcdctl put, kept, yes
        $members = $demo.Hosts.ForEach('Address') -join ' '
        Invoke-EtcdGuest 2.0 'rm -r $VM_STATE/data' -Index 2

        Stop-DemoNode -Demo $demo -Index 2
        Start-DemoNode -Demo $demo -Index 2

        Assert-EtcdValue kept yes
        (Invoke-Etcdctl member, list | ForEach-Object { ($_ -split ', ')[2] } | Sort-Object) -join ' ' | Should -Be $members
    }
}
