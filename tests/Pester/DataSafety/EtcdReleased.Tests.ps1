# Cutovers from and to releases that do not have today's etcd recipe. The tests of a block build on each other.

BeforeAll {
    . (Join-Path $PSScriptRoot '../Recipes/EtcdFleet.ps1')

    $recipeDefaults = @{ Recipe = 'etcd'; MigrationStart = 'Manual' }

    function New-Release {
        param([version] $Version, [hashtable] $Environment = @{}, [hashtable] $With = $recipeDefaults)
        $Environment += @{ ETCD_MEMBERS = $demo.Hosts[0].Address }
        New-AppRelease (New-Item "$($demo.Folder)/$Version" -ItemType Directory -Force) etcd $Version @With `
            -Environment $Environment -SigningKey $demo.SigningKey
    }
}

Describe 'The etcd recipe of 0.2.0' -Tag DataSafety {
    BeforeAll {
        $demo = New-EtcdDemo -Nodes 1
        Start-CutoverFleet -Demo $demo
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'blocks writes to a stale release of 0.2.0, and goes back to it with and without a copy' {
        $with = Expand-ReleasedRecipe etcd "$($demo.Folder)/1.0"
        $cors = @{ ETCD_CORS = 'http://a:80' }
        Publish-DemoRelease -Demo $demo -Release (New-Release 1.0 $cors ($with + @{ Clustered = $true }))
        Publish-StandbyRelease -Demo $demo -Release (New-Release 2.0)
        { Switch-Etcd 2.0 } | Should -Throw '*ETCD_CORS*'
        Publish-StandbyRelease -Demo $demo -Release (New-Release 3.0 $cors)

        foreach ($back in @{}, @{ SkipMigration = $true; AcceptDataLoss = $true }) {
            Invoke-Etcdctl put, key, old
            Switch-Etcd 3.0
            Invoke-Etcdctl put, key, new
            Restart-EtcdGuest 1.0
            Invoke-EtcdGuest 1.0 'etcdctl get key --print-value-only' | Should -Be old
            Get-AcceptedWrite 1.0 -Write 'put lost write', 'del key' | Should -BeNullOrEmpty
            Switch-Etcd 1.0 $back
            Assert-EtcdValue key ($back.Count ? 'old' : 'new')
            Invoke-Etcdctl put, reopened, yes
            Get-AcceptedWrite 3.0 | Should -BeNullOrEmpty
        }
    }
}

Describe 'A cutover from an etcd release without the recipe' -Tag DataSafety {
    BeforeAll {
        $demo = New-EtcdDemo -Nodes 1
        Start-CutoverFleet -Demo $demo
        $start = '/bin/sh', '-c', ('exec etcd --data-dir $VM_STATE/data --listen-client-urls http://0.0.0.0:2379 ' +
            '--advertise-client-urls http://$VM_ADDRESS:2379 --max-txn-ops 512')
        $with = @{ Start = $start; Port = 'tcp/2379'; State = '/var/lib/etcd-cluster'; Clustered = $true }
        Publish-DemoRelease -Demo $demo -Release (New-Release 1.0 @{ ETCD_ENABLE_V2 = 'true' } $with)
        Invoke-Etcdctl put, key, value
        Publish-StandbyRelease -Demo $demo -Release (New-Release 2.0)
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'refuses v2 keys' {
        Invoke-EtcdHttp 'v2/keys/legacy?value=1' -Method Put
        try { { Switch-Etcd 2.0 } | Should -Throw '*v2 keys, such as /legacy*' }
        finally { Invoke-EtcdHttp 'v2/keys/legacy' -Method Delete }
    }

    It 'refuses an alarm' {
        Invoke-EtcdHttp 'v3/maintenance/alarm' @{ action = 'ACTIVATE'; alarm = 'NOSPACE'; memberID = 1 }
        try { { Switch-Etcd 2.0 } | Should -Throw '*alarm NOSPACE*' }
        finally { Invoke-Etcdctl alarm, disarm }
    }

    It 'refuses a learner' {
        $learner = Invoke-EtcdHttp 'v3/cluster/member/add' @{ peerURLs = @('http://127.0.0.1:2390'); isLearner = $true }
        try { { Switch-Etcd 2.0 } | Should -Throw '*learner*' }
        finally { Invoke-EtcdHttp 'v3/cluster/member/remove' @{ ID = $learner.member.ID } }
    }

    It 'opens a peer port that was local only if the release states that' {
        { Switch-Etcd 2.0 } | Should -Throw '*peer port of version 1.0 is local*'

        Publish-StandbyRelease -Demo $demo -Release (New-Release 3.0 @{ ETCD_LISTEN_PEER_URLS = 'http://0.0.0.0:2380' })
        Switch-Etcd 3.0

        Assert-EtcdValue key value
        Get-AcceptedWrite 1.0 -Write 'put lost write', 'del key' | Should -BeNullOrEmpty
    }

    It 'refuses to restore into that release' {
        { Switch-Etcd 1.0 } | Should -Throw '*not started by the etcd recipe*'
        Assert-EtcdValue key value
    }
}
