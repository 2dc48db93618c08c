# A rehearsal with the etcd recipe forms a shadow cluster beside three members whose clients keep writing.

Describe 'A rehearsal with the etcd recipe' -Tag Recipes {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'EtcdFleet.ps1')
        . (Join-Path $PSScriptRoot 'Rehearsals.ps1')
        $demo = New-EtcdDemo -Nodes 3
        Start-CutoverFleet -Demo $demo
        Start-CutoverService -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0) -Megabytes 10
        $parameters = Initialize-CutoverRelease -Demo $demo -Version 2.0
        $copy = '/bin/bash', '-ec', '[ $VM_PHASE != final ] || eval "$BEFORE_FINAL"; exec recipe/copy.sh'
        $release = New-AppRelease @parameters -MigrateHook $copy
        $countKeys = 'get', 'sample/', '--prefix', '--keys-only', '--limit=1', '--write-out=fields'

        function Set-BeforeFinal([string] $Command) { $null = Set-AppSetting etcd BEFORE_FINAL $Command -Node $demo.VmNodes }
    }

    AfterAll { Close-Demo -Demo $demo }

    AfterEach { Set-BeforeFinal 'true' }

    It 'gives checks a writable cluster of its own while clients write' {
        $members = Invoke-Etcdctl member, list
        $count = (Invoke-Etcdctl $countKeys) -like '"Count"*'

        $null = Assert-Rehearsal $demo $release {
            $etcdctl = 'etcdctl', '--command-timeout=60s'
            $null = Invoke-VmGuest etcd $_.Version -Node $_.Node[0] -Command ($etcdctl + 'put', 'shadow', 'written')
            Invoke-VmGuest etcd $_.Version -Node $_.Node -Command ($etcdctl + 'get', 'shadow', '--print-value-only') |
                Should -Be written, written, written
            (Invoke-VmGuest etcd $_.Version -Node $_.Node -Command ($etcdctl + $countKeys)) -like '"Count"*' |
                Should -Be ($count * 3)
        }

        Invoke-Etcdctl get, shadow | Should -BeNullOrEmpty
        Invoke-Etcdctl member, list | Should -Be $members
    }

    It 'lets leases of the source expire during the copy, and leaves nothing after Ctrl-C' {
        Set-BeforeFinal 'sleep 600'
        $run = Start-InSession { Test-AppRelease $args[0] -Rehearse -Node $args[1] } -ArgumentList $release.Path, $demo.Hosts.Name
        Wait-ShadowPhase $demo.Hosts[0].Name FinalCopy

        Invoke-Etcdctl put, leased, alive, --lease, (Invoke-Etcdctl lease, grant, 3).Split(' ')[1]

        Wait-Until { -not (Invoke-Etcdctl get, leased) } -Because 'the lease expires'
        $run.Stop()
        foreach ($each in $demo.Hosts) { Wait-ShadowRemoval $each }
    }

    It 'fails if the members restore a snapshot that lacks keys' {
        # Replaces the snapshot with that of an empty server.
        Set-BeforeFinal (@'
cd $VM_STATE; etcd --data-dir empty --listen-client-urls http://127.0.0.1:1379 --advertise-client-urls http://127.0.0.1:1379 \
    --listen-peer-urls http://127.0.0.1:1380 2>/dev/null &
until etcdctl --endpoints 127.0.0.1:1379 snapshot save seed.db; do :; done; kill $!; cd $VM_PATH
'@ -replace '\\\n' -replace '\n', ' ')

        $results = $demo.VmNodes | Test-AppRelease $release.Path -Rehearse -ErrorAction SilentlyContinue

        $results.Passed | Should -Be $false, $false, $false
        "$($results.Reason)" | Should -BeLike '*The copy differs from the source: key * is missing*'
    }

    It 'refuses a part of the cluster' {
        $result = Test-AppRelease $release.Path -Rehearse -Node $demo.VmNodes[0] -ErrorAction SilentlyContinue

        $result.Reason | Should -BeLike '*has no shadow. Give -Node all members*'
    }

    It 'is followed by a cutover that loses nothing' { Assert-Cutover $demo $release }
}
