# What the etcd recipe refuses because data, access or durability would change. The tests build on each other.

Describe 'The guards of the etcd recipe' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot '../Recipes/EtcdFleet.ps1')
        . (Join-Path $PSScriptRoot '../Recipes/Rehearsals.ps1')
        $demo = New-EtcdDemo -Nodes 1
        Start-CutoverFleet -Demo $demo

        # The start script runs Prepare before the recipe. The release contains what the tests have put into $files.
        function New-EtcdRelease {
            param(
                [version] $Version, [hashtable] $Environment = @{}, [string] $Prepare = 'true', [string] $Name = 'etcd',
                [string[]] $Flag, [hashtable] $With = @{}
            )
            $tree = Join-Path $demo.Folder "$Name-$Version"
            Copy-Item $files $tree -Recurse
            chmod -R a+rX $tree
            $With += @{ Recipe = 'etcd'; MigrationStart = 'Manual'; SigningKey = $demo.SigningKey; WarningAction = 'Ignore' }
            $Environment += @{ ETCD_MEMBERS = $demo.Hosts[0].Address }
            if ($Name -ne 'etcd') {
                $port = 2400 + 2 * $Name.Length
                $With.Port = "tcp/$port", "tcp/$($port + 1)"
                $Environment += @{ ETCD_CLIENT_PORT = "$port"; ETCD_PEER_PORT = "$($port + 1)" }
            }
            New-AppRelease $tree $Name $Version -Start /bin/bash, -ec, "$Prepare; exec recipe/start.sh $Flag" `
                -Environment $Environment @With
        }

        $files = (New-Item "$($demo.Folder)/files" -ItemType Directory).FullName
        $key = [Security.Cryptography.RSA]::Create(2048)
        Set-Content "$files/jwt.key" $key.ExportRSAPrivateKeyPem()
        Set-Content "$files/jwt.pub" $key.ExportSubjectPublicKeyInfoPem()
        $jwt = @{ ETCD_AUTH_TOKEN = 'jwt,pub-key=jwt.pub,priv-key=jwt.key,sign-method=RS256' }
        $cors = @{ ETCD_CORS = 'http://a:80' }
        $strict = @{ ETCD_HOST_WHITELIST = 'localhost'; ETCD_BCRYPT_COST = '12'; ETCD_MAX_TXN_OPS = '512' }
        Publish-DemoRelease -Demo $demo -Release (New-EtcdRelease 1.0 $strict)
        Invoke-Etcdctl put, key, value
        Invoke-Etcdctl snapshot, save, "$files/backup"
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'refuses to start with <Case>' -ForEach @(
        @{ Case = 'a snapshot that nothing restores'; Name = 'a'; Prepare = 'true'; Message = 'ignore /*/backup' }
        @{
            Case = 'a database without its log'; Name = 'bb'; Message = 'ignore /*/member/snap/db'
            Prepare = 'install -D backup $VM_STATE/data/member/snap/db'
        }
        @{
            Case = 'a data folder outside the state folders'; Name = 'ccc'; Message = '/tmp/data, outside the state folders'
            Prepare = 'mkdir -p /tmp/data; ln -sfn /tmp/data $VM_STATE/data'
        }
    ) {
        $null = New-EtcdRelease 1.0 -Name $Name -Prepare $Prepare | Publish-AppVersion -Node $demo.VmNodes
        try {
            Wait-Condition -Demo $demo -What "the log has '$Message'" {
                (Get-VmLog $Name 1.0 -Node $demo.VmNodes -ErrorAction Ignore | Out-String -Width 1000) -like "*$Message*"
            }
            (Get-AppUpgrade $Name -Node $demo.VmNodes).State | Should -Not -Be Succeeded
        }
        finally { $null = Stop-AppUpgrade $Name 1.0 -Node $demo.VmNodes -Confirm:$false -ErrorAction Ignore }
    }

    It 'serves a snapshot that the start script restores' {
        $restore = '[ -e $VM_STATE/data ] || etcdctl snapshot restore backup --data-dir $VM_STATE/data'
        New-EtcdRelease 1.0 -Name dddd -Prepare $restore | Publish-AppVersion -Node $demo.VmNodes | Wait-AppUpgrade

        & /usr/bin/etcdctl --endpoints "$($demo.Hosts[0].Address):2408" --dial-timeout 60s --command-timeout 60s `
            get key --print-value-only | Should -Be value
    }

    It 'never restores into the active version' {
        foreach ($command in 'restore', 'load') {
            $request = "cd `$VM_STATE/control; echo $command $command 10 1 1 1 >requests"
            Invoke-EtcdGuest 1.0 "$request; timeout 30 sh -c 'until cat $command.failed 2>/dev/null; do sleep 0.1; done'" |
                Should -BeLike '*active and must not be overwritten*'
        }
        Assert-EtcdValue key value
    }

    It 'refuses a release that drops access rules without stating them' {
        Publish-StandbyRelease -Demo $demo -Release (New-EtcdRelease 2.0)

        $refusal = { Switch-Etcd 2.0 } | Should -Throw '*would weaken access*' -PassThru

        "$refusal" | Should -BeLike '*ETCD_HOST_WHITELIST*ETCD_BCRYPT_COST*'
        "$refusal" | Should -Not -BeLike '*MAX_TXN_OPS*'
    }

    It 'lists stated differences, and warns of the refusal of the way back' {
        $stated = @{ ETCD_HOST_WHITELIST = '*'; ETCD_BCRYPT_COST = '4'; ETCD_UNSAFE_NO_FSYNC = 'true' } + $cors
        Publish-StandbyRelease -Demo $demo -Release (New-EtcdRelease 3.0 ($stated + $jwt + @{ ETCD_PRIVATE = 'not-a-flag' }))

        $client = [Net.Sockets.TcpClient]::new($demo.Hosts[0].Address, 2379)
        $plan = Get-SwitchPlan etcd 3.0 $demo.VmNodes
        $client.Dispose()
        $plan | Should -Match 'will be closed:\s+1 from 10\.77\.\d+\.254'
        Switch-Etcd 3.0

        { Switch-Etcd 1.0 } | Should -Throw '*would weaken access*ETCD_CORS*'
        Assert-EtcdValue key value
        $plan | Should -BeLike "*--max-txn-ops is '512' in version 1.0 and '128' in version 3.0*"
        $plan | Should -BeLike "*--unsafe-no-fsync is 'false' in version 1.0 and 'true'*"
        $plan | Should -BeLike '*way back will be refused*--cors*'
        $plan | Should -Not -BeLike '*not-a-flag*'
    }

    Context 'in a rehearsal' {
        BeforeAll {
            function New-RehearsedRelease {
                param([version] $Version, [string] $BeforeFinal)
                $copy = '/bin/bash', '-ec', "[ `$VM_PHASE != final ] || $BeforeFinal; exec recipe/copy.sh"
                (New-EtcdRelease $Version $cors -With @{ MigrateHook = $copy }).Path
            }
        }

        It 'lets leases of the source expire during the copy, and leaves nothing after Ctrl-C' {
            $arguments = (New-RehearsedRelease 3.1 'sleep 600'), $demo.Hosts[0].Name
            $run = Start-InSession { Test-AppRelease $args[0] -Rehearse -Node $args[1] } -ArgumentList $arguments
            try {
                Wait-Condition -Demo $demo -What 'the copy waits' { (Get-AppShadow -Node $demo.VmNodes).Phase -eq 'FinalCopy' }
                $lease = (Invoke-Etcdctl lease, grant, 2).Split(' ')[1]
                Wait-Condition -Demo $demo -What 'it expires' { (Invoke-Etcdctl lease, timetolive, $lease) -like '*expired*' }
            }
            finally { $run.Stop() }
            Wait-ShadowRemoval $demo.Hosts[0] 3.1
        }

        It 'fails if the member restores a snapshot that lacks a key' {
            Invoke-Etcdctl put, after-backup, value
            $release = New-RehearsedRelease 3.2 'cat $VM_PATH/backup >$VM_STATE/seed.db'

            $result = Test-AppRelease $release -Rehearse -Node $demo.VmNodes -ErrorAction SilentlyContinue

            $result.Passed | Should -Be $false
            $result.Reason | Should -BeLike '*The copy differs from the source: key * is missing*'
        }
    }

    Context 'with authentication' {
        BeforeAll {
            function Set-RootPassword {
                param([string] $Text)
                $secret = [Net.NetworkCredential]::new('', $Text).SecurePassword
                $null = $demo.VmNodes | Set-AppSetting etcd ETCD_ROOT_PASSWORD -Secret $secret
            }

            $password = 'a "b": $(c) \' + "`u{e4} "
            Invoke-Etcdctl user, add, "root:$password"
            'user add app:reader-secret', 'role add reader', 'role grant-permission reader read key',
            'user grant-role app reader', 'auth enable' | ForEach-Object { Invoke-Etcdctl (-split $_) }
        }

        It 'names a missing password, a wrong one, simple tokens, and a quota below the size of the database' {
            Publish-StandbyRelease -Demo $demo -Release (New-EtcdRelease 4.0 ($cors + @{ ETCD_QUOTA_BACKEND_BYTES = '4096' }))
            { Switch-Etcd 4.0 } | Should -Throw '*Set the secret ETCD_ROOT_PASSWORD*'
            Set-RootPassword 'not-the-right-one'
            { Switch-Etcd 4.0 } | Should -Throw '*Cannot log in*'
            Set-RootPassword $password
            { Switch-Etcd 4.0 } | Should -Throw '*simple authentication tokens*ETCD_QUOTA_BACKEND_BYTES*'
        }

        It 'carries users, roles and JWT tokens in both directions' {
            $environment = $cors + $jwt + @{ ETCD_BIN = Get-ProgramFolder etcd 1.0 }
            Publish-StandbyRelease -Demo $demo -Release (New-EtcdRelease 5.0 $environment)
            $token = (Invoke-EtcdHttp 'v3/auth/authenticate' @{ name = 'app'; password = 'reader-secret' }).token
            $range = @{ key = [Convert]::ToBase64String([char[]]'key') }

            foreach ($version in '5.0', '3.0') {
                Switch-Etcd $version
                (Invoke-EtcdHttp 'v3beta/kv/range' $range -Headers @{ Authorization = $token }).kvs.key | Should -Be $range.key
                { Invoke-Etcdctl put, key, changed, --user, app:reader-secret } | Should -Throw '*permission denied*'
                { Invoke-Etcdctl get, key } | Should -Throw '*user name is empty*'
            }
            "$((Get-VmLog etcd 5.0 -Node $demo.VmNodes) | Out-String -Width 1000)" | Should -Not -Match 'ETCD_ROOT_PASSWORD'
        }
    }

    Context 'with certificates in the release, which flags name' {
        BeforeAll {
            $address = $demo.Hosts[0].Address
            Remove-Item "$files/backup"
            & "$root/scripts/cutover/etcd/make-certificates.sh" $files $address 2>$null
            $open = '--', '--peer-' | ForEach-Object { "${_}cert-file=peer-$address.crt", "${_}key-file=peer-$address.key" }
            $closed = $open + ('--', '--peer-' | ForEach-Object { "${_}trusted-ca-file=ca.crt", "${_}client-cert-auth" })
            New-EtcdRelease 1.0 -Name flags -Flag $closed | Publish-AppVersion -Node $demo.VmNodes | Wait-AppUpgrade

            function Switch-Flag {
                param([version] $Version, [string[]] $Flag)
                Publish-StandbyRelease -Demo $demo -Release (New-EtcdRelease $Version -Name flags -Flag $Flag)
                Switch-AppVersion flags $Version -Node $demo.VmNodes -MaxPause 0:02:00 -Confirm:$false -ErrorAction Stop
            }
        }

        It 'refuses a release that drops TLS or client certificates, and an export' {
            { Switch-Flag 2.0 } | Should -Throw '*must both use TLS for clients*'
            { Switch-Flag 3.0 $open } | Should -Throw '*would weaken access*ETCD_CLIENT_CERT_AUTH*ETCD_PEER_CLIENT_CERT_AUTH*'
            { Export-AppVersion flags -Node $demo.VmNodes -Force -ErrorAction Stop } | Should -Throw '*file on the host*'
        }

        It 'switches to a release that keeps them' {
            $client = "--endpoints=${address}:2410", '--command-timeout=60s', "--cacert=$files/ca.crt", "--cert=$files/root.crt",
                "--key=$files/root.key"
            etcdctl @client put key secured

            Switch-Flag 4.0 $closed

            etcdctl @client get key --print-value-only | Should -Be secured
        }
    }
}
