# Three etcd members forward and back. Only the active version takes writes, and only an equal copy gets clients.

Describe 'A cutover of three etcd members' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot '../Recipes/EtcdFleet.ps1')
        $demo = New-EtcdDemo -Nodes 3
        Start-CutoverFleet -Demo $demo
        Start-CutoverService -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0) -Megabytes 1
        $newer = Initialize-CutoverRelease -Demo $demo -Version 2.0
        $verify = '/bin/bash', '-ec', 'eval "$BEFORE_VERIFY"; recipe/verify.sh; eval "$AFTER_VERIFY"'
        Publish-StandbyRelease -Demo $demo -Release (New-AppRelease @newer -VerifyHook $verify)

        function Set-Hook {
            param([string] $Name, [string] $Command)
            $null = Set-AppSetting etcd $Name $Command -Node $demo.VmNodes[2]
        }

        # Returns a command for the third node that overwrites text in a running member's database, as a faulty disk might.
        function Get-Damage {
            param([version] $Version, [string] $Text, [string] $Replacement)
            $file = "/var/lib/vmproxy/guests/etcd/$Version/state/0/data/member/snap/db"
            "for at in `$(grep -abo $Text $file | cut -d : -f 1); do
                printf $Replacement | dd of=$file bs=1 seek=`$at conv=notrunc status=none; done"
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    AfterEach {
        'BEFORE_VERIFY', 'AFTER_VERIFY' | ForEach-Object { Set-Hook $_ true }
        Switch-Etcd 1.0
        Assert-EtcdData -Demo $demo
    }

    It 'takes no writes in a version that has not been switched to' {
        Get-AcceptedWrite 2.0 -Index 1 | Should -BeNullOrEmpty
    }

    It 'resumes a watch and keeps a lock in both directions' {
        $clients = @(
            Start-Etcdctl watch, watched, --rev=1 "$TestDrive/watch" -Index 1
            Start-Etcdctl lock, held, --ttl=60 "$TestDrive/lock" -Index 2
        )
        try {
            $holder = Wait-Until { Get-Content "$TestDrive/lock" } -Is { $_ } -Because 'the lock is taken'
            Invoke-Etcdctl put, watched, 'value 0'
            foreach ($version in '2.0', '1.0') {
                Switch-Etcd $version
                Invoke-Etcdctl put, watched, "value $version"
                Invoke-Etcdctl get, held/, --prefix, --keys-only | Should -Contain $holder
            }
            $events = Wait-Until { Get-Content "$TestDrive/watch" } -Is { $_ -contains 'value 1.0' } -Because 'the watch resumes'
            $events -like 'value*' | Should -Be 'value 0', 'value 2.0', 'value 1.0'
            $clients.HasExited | Should -Be $false, $false
        }
        finally { $clients | Stop-Process }
    }

    It 'takes no writes in either version after the verification, nor in the stale one, also after its restart' {
        Set-Hook AFTER_VERIFY ('for host in 127.0.0.1 $VM_PREDECESSOR_ADDRESS; do ' +
            'etcdctl --endpoints $host:2379 --command-timeout 30s put lost write 2>&1 | grep -q corrupt; done')

        Switch-Etcd 2.0

        Get-AcceptedWrite 1.0 | Should -BeNullOrEmpty
        0..2 | ForEach-Object { Restart-EtcdGuest 1.0 -Index $_ }
        Get-AcceptedWrite 1.0 -Index 2 | Should -BeNullOrEmpty
        Invoke-Etcdctl alarm, list | Should -BeNullOrEmpty
        Invoke-Etcdctl get, lost | Should -BeNullOrEmpty
    }

    It 'aborts the switch to <Target> if one value of one copy is damaged, and reports the next comparison' -ForEach @(
        @{ Source = '1.0'; Target = '2.0' }, @{ Source = '2.0'; Target = '1.0' }
    ) {
        Switch-Etcd $Source
        Invoke-Etcdctl put, planted, intact-value
        $flag = '/var/lib/vmproxy/guests/etcd/2.0/state/0/plant'
        Set-Content "$($demo.Hosts[2].Folder)/tmp/plant.sh" "until [ -e $flag ]; do sleep 0.05; done
            $(Get-Damage $Target intact-value broken-value); rm $flag"
        $null = Invoke-VmTestbedCommand $demo.Hosts[2] 'setsid timeout 120 sh /tmp/plant.sh >/dev/null 2>&1 </dev/null &'
        Set-Hook BEFORE_VERIFY 'touch $VM_STATE/plant; while [ -e $VM_STATE/plant ]; do sleep 0.05; done'

        { Switch-Etcd $Target } | Should -Throw "*key 'planted' has another value*"

        Assert-EtcdValue planted intact-value
        Set-Hook BEFORE_VERIFY true
        $records = (Switch-AppVersion etcd $Target -Node $demo.VmNodes[0] -MaxPause 0:02:00 -Confirm:$false).Verification
        $records.Member | Sort-Object -Unique | Should -Be $demo.Hosts.ForEach('Address')
        $records | ForEach-Object { "$($_.Method) $($_.Coverage) $($_.Differences)$($_.NotCompared -like '*member*')" } |
            Select-Object -Unique | Should -Be 'keys and their history by HashKV; leases, users and roles 1 '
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
        Set-Hook BEFORE_VERIFY "etcdctl $Command || true"

        { Switch-Etcd 2.0 } | Should -Throw -PassThru | Should -Match $Reason

        Invoke-Etcdctl put, reopened, yes
        Assert-EtcdValue reopened yes
        Get-AcceptedWrite 2.0 | Should -BeNullOrEmpty
    }
}
