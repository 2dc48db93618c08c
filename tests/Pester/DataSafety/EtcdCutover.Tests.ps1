# Three etcd members forward and back. Only the active version takes writes, and only an equal copy gets clients.
# The tests build on each other.

Describe 'A cutover of three etcd members' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot '../Long/EtcdFleet.ps1')
        $demo = New-EtcdDemo -Nodes 3
        Start-CutoverFleet -Demo $demo
        Start-CutoverService -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0) -Megabytes 1
        $newer = Initialize-CutoverRelease -Demo $demo -Version 2.0
        $copy = '/bin/bash', '-ec', '[ $VM_PHASE != final ] || eval "$BEFORE_COPY"; recipe/copy.sh'
        $verify = '/bin/bash', '-ec', 'eval "$BEFORE_VERIFY"; recipe/verify.sh; eval "$AFTER_VERIFY"'
        Publish-StandbyRelease -Demo $demo -Release (New-AppRelease @newer -MigrateHook $copy -VerifyHook $verify)
        $clients = @{}
        $secondHasRestored = "until curl -fsm 5 --noproxy '*' $($demo.Hosts[1].Address):2380/members; do sleep 0.2; done"

        # Switches with shell commands in the third node's hooks, and returns the result.
        function Switch-WithHook {
            param([version] $Version, [hashtable] $Hook = @{})
            $third = @{ Node = $demo.VmNodes[2]; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
            foreach ($name in $Hook.Keys) { $null = Set-AppSetting etcd $name $Hook[$name] @third }
            try { Switch-AppVersion etcd $Version -Node $demo.VmNodes[0] -MaxPause 0:02:00 -Confirm:$false -ErrorAction Stop }
            finally { foreach ($name in $Hook.Keys) { $null = Set-AppSetting etcd $name true @third } }
        }

        # Returns a command for the third node that overwrites text in a running member's database, as a faulty disk might.
        function Get-Damage {
            param([version] $Version, [string] $Text, [string] $Replacement)
            $file = "/var/lib/vmproxy/guests/etcd/$Version/state/0/data/member/snap/db"
            "for at in `$(grep -abo $Text $file | cut -d : -f 1); do
                printf $Replacement | dd of=$file bs=1 seek=`$at conv=notrunc status=none; done"
        }

        function Assert-AbortByDamage {
            param([version] $Target)
            Invoke-Etcdctl put, planted, intact-value
            $flag = '/var/lib/vmproxy/guests/etcd/2.0/state/0/plant'
            Set-Content "$($demo.Hosts[2].Folder)/tmp/plant.sh" "until [ -e $flag ]; do sleep 0.2; done
                $(Get-Damage $Target intact-value broken-value); rm $flag"
            $null = Invoke-VmTestbedCommand $demo.Hosts[2] 'setsid timeout 120 sh /tmp/plant.sh >/dev/null 2>&1 </dev/null &'
            $hook = @{ BEFORE_VERIFY = 'touch $VM_STATE/plant; while [ -e $VM_STATE/plant ]; do sleep 0.1; done' }

            { Switch-WithHook $Target $hook } | Should -Throw "*key 'planted' has another value*"

            Assert-EtcdValue planted intact-value
        }

        function Assert-Verification {
            param([object[]] $Records)
            $Records.Member | Sort-Object -Unique | Should -Be $demo.Hosts.ForEach('Address')
            $Records | ForEach-Object { "$($_.Method) $($_.Coverage) $($_.Differences)$($_.NotCompared -like '*member*')" } |
                Select-Object -Unique | Should -Be 'keys and their history by HashKV; leases, users and roles 1 '
        }
    }

    AfterAll {
        foreach ($client in $clients.Values) { $client.Kill($true) }
        Close-Demo -Demo $demo
    }

    It 'takes no writes in a version that has not been switched to' {
        Get-AcceptedWrite 2.0 -Index 1 | Should -BeNullOrEmpty
    }

    It "aborts if the source's members differ from each other" {
        Invoke-Etcdctl put, diverged, shared-value
        # A snapshot makes the member write its database.
        Invoke-Etcdctl snapshot, save, "$TestDrive/snapshot" -Index 2
        $null = Invoke-VmTestbedCommand $demo.Hosts[2] (Get-Damage 1.0 shared-value unique-value)
        try { { Switch-Etcd 2.0 } | Should -Throw "*members differ*$($demo.Hosts[2].Address), key 'diverged' has another value*" }
        finally { $null = Invoke-VmTestbedCommand $demo.Hosts[2] (Get-Damage 1.0 unique-value shared-value) }
    }

    It 'aborts if a command <Case>, and then takes writes only in the source' -ForEach @(
        @{ Case = 'writes to the copy'; Command = '--command-timeout 30s put early write'; Reason = 'tried to write' }
        @{
            # The member that got the request sees a change, and the others a difference. Either can be the first to fail.
            Case = 'adds a role to the source'; Command = '--endpoints 169.254.77.2:2379 role add late'
            Reason = 'roles of|role late is missing'
        }
    ) {
        { Switch-WithHook 2.0 @{ BEFORE_VERIFY = "etcdctl $Command || true" } } | Should -Throw -PassThru | Should -Match $Reason

        Invoke-Etcdctl put, reopened, $Case
        Assert-EtcdValue reopened $Case
        Get-AcceptedWrite 2.0 | Should -BeNullOrEmpty
    }

    It 'aborts if one value of one copy is damaged' { Assert-AbortByDamage 2.0 }

    It 'aborts if the members restore different revisions, and keeps a lease that is shorter than that pause' {
        $lease = (Invoke-Etcdctl lease, grant, 10).Split(' ')[1]
        $renew = "timeout 5 etcdctl --endpoints $($demo.Hosts[1].Address):2379 lease keep-alive --once $lease >/dev/null 2>&1"
        $clients.Owner = Start-Process sh "-c `"while sleep 1; do $renew; done`"" -PassThru
        Invoke-Etcdctl put, leased, alive, --lease, $lease
        $etcdctl = 'etcdctl --endpoints $VM_PREDECESSOR_ADDRESS:2379'
        $write = "until $etcdctl alarm disarm && $etcdctl put late write; do :; done"

        { Switch-WithHook 2.0 @{ BEFORE_COPY = "$secondHasRestored; sleep 12; $write" } } | Should -Throw '*the source*'

        (Get-AppTraffic etcd -Node $demo.VmNodes[0]).Active | Should -Be '1.0'
        Assert-EtcdValue late write
        Assert-EtcdValue leased alive
    }

    It 'lets leases expire after the aborts, and has the same data' {
        $lease = (Invoke-Etcdctl lease, grant, 2).Split(' ')[1]

        Assert-EtcdData -Demo $demo
        Wait-Condition -Demo $demo -What 'the lease expires' { (Invoke-Etcdctl lease, timetolive, $lease) -like '*expired*' }
    }

    It 'compares every member, takes no writes in either version after that, and keeps a lease that is shorter than the pause' {
        $clients.Watch = Start-Etcdctl watch, watched, --rev=1 "$TestDrive/watch" -Index 1
        $clients.Lock = Start-Etcdctl lock, held, --ttl=120 "$TestDrive/lock" -Index 2
        $script:holder = Wait-Until { Get-Content "$TestDrive/lock" } -Is { $_ } -Because 'the lock is taken' -TimeoutSeconds 120
        Invoke-Etcdctl put, watched, 'value 0'

        $result = Switch-WithHook 2.0 @{
            BEFORE_COPY  = "$secondHasRestored; sleep 12"
            AFTER_VERIFY = 'for host in 127.0.0.1 $VM_PREDECESSOR_ADDRESS; do ' +
            'etcdctl --endpoints $host:2379 --command-timeout 30s put lost write 2>&1 | grep -q corrupt; done'
        }

        Assert-EtcdValue leased alive
        $clients.Owner.Kill($true)
        Assert-Verification $result.Verification
        (Get-AppTraffic etcd -Node $demo.VmNodes[0]).Active | Should -Be '2.0'
        Invoke-Etcdctl get, held/, --prefix, --keys-only | Should -Contain $holder
        Assert-EtcdData -Demo $demo
    }

    It 'takes no writes in the stale version, also after its restart' {
        Get-AcceptedWrite 1.0 | Should -BeNullOrEmpty

        Restart-EtcdGuest 1.0 -Index (0..2)

        Get-AcceptedWrite 1.0 -Index 2 | Should -BeNullOrEmpty
        Invoke-Etcdctl alarm, list | Should -BeNullOrEmpty
        Invoke-Etcdctl get, lost | Should -BeNullOrEmpty
    }

    It 'lets the lease expire after the switch' {
        Wait-Condition -Demo $demo -What 'the lease expires' { -not (Invoke-Etcdctl get, leased) }
    }

    It 'aborts the way back if one value of one copy is damaged' { Assert-AbortByDamage 1.0 }

    It 'compares every member on the way back, and has resumed a watch and kept a lock in both directions' {
        Invoke-Etcdctl put, watched, 'value 2.0'

        Assert-Verification (Switch-WithHook 1.0).Verification

        Invoke-Etcdctl put, watched, 'value 1.0'
        Invoke-Etcdctl get, held/, --prefix, --keys-only | Should -Contain $holder
        Wait-Condition -Demo $demo -What 'the watch resumes' { (Get-Content "$TestDrive/watch") -contains 'value 1.0' }
        (Get-Content "$TestDrive/watch") -like 'value*' | Should -Be 'value 0', 'value 2.0', 'value 1.0'
        $clients.Watch.HasExited, $clients.Lock.HasExited | Should -Be $false, $false
        $clients.Watch, $clients.Lock | Stop-Process
        Assert-EtcdData -Demo $demo
    }

    It 'recovers when a guest dies with only some members restored' {
        # Now only the stale version has this key.
        Invoke-Etcdctl del, watched
        $die = 'kill -KILL $(pgrep --oldest --parent 1); false'

        Restart-EtcdGuest 2.0 -Index 2 -By {
            { Switch-WithHook 2.0 @{ BEFORE_COPY = "$secondHasRestored; $die" } } | Should -Throw
        }

        Switch-Etcd 2.0 @{ SkipMigration = $true; AcceptDataLoss = $true }
        Assert-EtcdValue watched 'value 2.0'
        Switch-Etcd 1.0 @{ SkipMigration = $true; AcceptDataLoss = $true }
        Switch-Etcd 2.0
        Invoke-Etcdctl get, watched | Should -BeNullOrEmpty
    }

    It 'replaces a member that lost its log after it had joined' {
        Invoke-Etcdctl put, kept, yes

        Restart-EtcdGuest 2.0 -Index 2 -By {
            $lose = 'mv $VM_STATE/data $VM_STATE/trash; kill -KILL $(pgrep --oldest --parent 1)'
            $null = Invoke-VmGuest etcd 2.0 -Node $demo.VmNodes[2] -Command bash, -ec, $lose -ErrorAction Ignore
        }

        Assert-EtcdValue kept yes
        Invoke-Etcdctl member, list | ForEach-Object { ($_ -split ', ')[2] } | Sort-Object |
            Should -Be $demo.Hosts.ForEach('Address')
    }

    It 'gives the data to a member that had no power during the way back' {
        Stop-DemoNode -Demo $demo -Index 2
        Wait-Condition -Demo $demo -What 'one leads' { etcdctl --endpoints "$($demo.Hosts[0].Address):2379" put a b 2>$null }
        Switch-Etcd 1.0 @{ Exclude = $demo.Hosts[2].Address }
        Invoke-Etcdctl put, missed, write
        Start-DemoNode -Demo $demo -Index 2
        Wait-Condition -Demo $demo -What 'both guests run' {
            @(Get-AppVersion etcd -Node $demo.VmNodes[2] | Where-Object State -EQ Running).Count -eq 2
        }

        Switch-Etcd 1.0 @{ Include = $demo.Hosts[2].Address }

        Assert-EtcdValue missed write
        Assert-EtcdData -Demo $demo
    }
}
