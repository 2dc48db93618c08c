# The etcd recipe on one member: what it refuses, authentication, and an older release without the recipe.

Describe 'The etcd recipe on one node' -Tag Recipes {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'EtcdFleet.ps1')
        $demo = New-EtcdDemo -Nodes 1
        Start-CutoverFleet -Demo $demo

        function Publish-Recipe {
            param([version] $Version, [hashtable] $Environment = @{})
            $tree = New-Item (Join-Path $demo.Folder $Version) -ItemType Directory
            Set-Content "$tree/jwt.key" $key.ExportRSAPrivateKeyPem()
            Set-Content "$tree/jwt.pub" $key.ExportSubjectPublicKeyInfoPem()
            $with = @{ Recipe = 'etcd'; MigrationStart = 'Manual'; SigningKey = $demo.SigningKey; Environment = $Environment }
            Publish-StandbyRelease -Demo $demo -Release (New-AppRelease $tree etcd $Version @with)
        }

        function Set-RootPassword {
            param([string] $Text)
            $secret = [Net.NetworkCredential]::new('', $Text).SecurePassword
            $null = $demo.VmNodes | Set-AppSetting etcd ETCD_ROOT_PASSWORD -Secret $secret
        }

        $key = [Security.Cryptography.RSA]::Create(2048)
        $jwt = @{ ETCD_AUTH_TOKEN = 'jwt,pub-key=jwt.pub,priv-key=jwt.key,sign-method=RS256' }
        $sample = Join-Path $demo.Folder 'sample'
        Copy-Item "$root/samples/Programs/etcd" $sample -Recurse
        Set-Content "$sample/hosts" $demo.Hosts.ForEach('Address')
        $with = Import-PowerShellDataFile "$root/samples/Programs/etcd.psd1"
        $with += @{ SigningKey = $demo.SigningKey; Environment = @{ ETCD_ENABLE_V2 = 'true' } }
        Publish-DemoRelease -Demo $demo -Release (New-AppRelease $sample etcd 1.0 @with)
        Invoke-Etcdctl put, key, value
        Publish-Recipe 2.0 $jwt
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

    It 'upgrades a release without the recipe, and refuses to restore into it' {
        Switch-Etcd 2.0
        { Switch-Etcd 1.0 } | Should -Throw '*not started by the etcd recipe*'
        Assert-EtcdValue key value
    }

    It 'never restores into the active version' {
        Switch-Etcd 2.0
        foreach ($command in 'restore', 'load') {
            $request = "cd `$VM_STATE/control; echo $command $command 10 1 1 1 >requests"
            Invoke-EtcdGuest 2.0 "$request; timeout 30 sh -c 'until cat $command.failed 2>/dev/null; do sleep 0.1; done'" |
                Should -BeLike '*active and must not be overwritten*'
        }
        Assert-EtcdValue key value
    }

    It 'refuses a quota below the size of the database' {
        Switch-Etcd 2.0
        Publish-Recipe 2.1 @{ ETCD_QUOTA_BACKEND_BYTES = '4096' }
        { Switch-Etcd 2.1 } | Should -Throw '*ETCD_QUOTA_BACKEND_BYTES*'
    }

    Context 'with authentication' {
        BeforeAll {
            Switch-Etcd 2.0
            $password = 'a "b": $(c) \' + "`u{e4} "
            Invoke-Etcdctl user, add, "root:$password"
            'user add app:reader-secret', 'role add reader', 'role grant-permission reader read key',
            'user grant-role app reader', 'auth enable' | ForEach-Object { Invoke-Etcdctl (-split $_) }
        }

        It 'names a missing password, a wrong one, and simple tokens' {
            Publish-Recipe 2.2
            { Switch-Etcd 2.2 } | Should -Throw '*Set the secret ETCD_ROOT_PASSWORD*'
            Set-RootPassword 'not-the-right-one'
            { Switch-Etcd 2.2 } | Should -Throw '*Cannot log in*'
            Set-RootPassword $password
            { Switch-Etcd 2.2 } | Should -Throw '*simple authentication tokens*'
        }

        It 'carries users, roles and JWT tokens in both directions' {
            Set-RootPassword $password
            Publish-Recipe 3.0 ($jwt + @{ ETCD_BIN = Get-ProgramFolder etcd 1.0 })
            $token = (Invoke-EtcdHttp 'v3/auth/authenticate' @{ name = 'app'; password = 'reader-secret' }).token
            $range = @{ key = [Convert]::ToBase64String([char[]]'key') }

            foreach ($version in '3.0', '2.0') {
                Switch-Etcd $version
                (Invoke-EtcdHttp 'v3beta/kv/range' $range -Headers @{ Authorization = $token }).kvs.key | Should -Be $range.key
                { Invoke-Etcdctl put, key, changed, --user, app:reader-secret } | Should -Throw '*permission denied*'
                { Invoke-Etcdctl get, key } | Should -Throw '*user name is empty*'
            }
            "$((Get-VmLog etcd 3.0 -Node $demo.VmNodes) | Out-String -Width 1000)" | Should -Not -Match 'ETCD_ROOT_PASSWORD'
        }
    }
}
