# etcd with certificates for clients and peers. The tests of the first block build on each other.

BeforeAll {
    . (Join-Path $PSScriptRoot 'EtcdFleet.ps1')
    . (Join-Path $PSScriptRoot 'Rehearsals.ps1')
}

Describe 'Three members with TLS and authentication' -Tag Recipes {
    BeforeAll {
        $demo = New-EtcdDemo -Nodes 3
        $demo.Driver.Topology = 'tls'
        Start-CutoverFleet -Demo $demo -With @{ Systemd = $true }
        $null = Start-HostService -Demo $demo -Megabytes 1
        $on = @{ Application = 'etcd'; Node = $demo.VmNodes; ErrorAction = 'Stop'; WarningAction = 'Ignore' }

        function Send-Member([string] $Command, [int] $Index = 0) {
            Invoke-EtcdClient -Demo $demo -Node $demo.Hosts[$Index] -ArgumentList (-split $Command)
        }

        function Assert-Served([version] $Version) {
            Assert-EtcdTlsHost -Demo $demo -Version $Version
            Assert-EtcdData -Demo $demo
        }

        'user add root:correct-horse', 'user grant-role root root', 'auth enable' | ForEach-Object { Send-Member $_ }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'are imported without a login' {
        Import-AppVersion @on -Version 1.0 -Recipe etcd -Unit etcd -Path "$($demo.Folder)/1.0" -SigningKey $demo.SigningKey -Force
        $script:release = New-ReleaseAfterImport -Demo $demo
        Assert-Served 1.0
    }

    It "are rehearsed with root's password" {
        Set-AppSetting @on -Name ETCD_ROOT_PASSWORD -Secret ([Net.NetworkCredential]::new('', 'correct-horse').SecurePassword)
        $null = Assert-Rehearsal $demo $release {
            $put = 'cd /etc/etcd/tls; etcdctl --endpoints $VM_ADDRESS:2379 --cacert ca.crt --cert root.crt --key root.key put a b'
            Invoke-VmGuest etcd $_.Version -Node $_.Node -Command sh, -c, $put | Should -Be OK, OK, OK
        }
        Send-Member 'get a' | Should -BeNullOrEmpty
    }

    It "are switched with root's certificate, and not without a login" {
        Remove-AppSetting @on -Name ETCD_ROOT_PASSWORD -Confirm:$false
        Publish-StandbyRelease -Demo $demo -Release $release
        { Switch-Etcd 2.0 } | Should -Throw '*Set the secret ETCD_ROOT_PASSWORD*'
        Set-AppSetting @on -Name ETCD_ROOT_CERT_FILE -Value /etc/etcd/tls/root.crt
        { Switch-Etcd 2.0 } | Should -Throw '*Cannot use the key*'
        Set-AppSetting @on -Name ETCD_ROOT_KEY_FILE -Value /etc/etcd/tls/root.key

        foreach ($version in '2.0', '1.0') {
            Switch-Etcd $version
            Assert-Served $version
        }
    }

    It 'give the data to a member that was excluded' {
        Switch-Etcd 2.0 @{ Exclude = $demo.Hosts[2].Address }
        Send-Member 'put missed write'

        Switch-Etcd 2.0 @{ Include = $demo.Hosts[2].Address }

        Send-Member 'get missed' -Index 2 | Should -Be missed, write
    }

    It 'are exported to units that still require certificates' {
        Export-AppVersion @on -Force

        Invoke-VmTestbedCommand $demo.Hosts 'systemctl is-active etcd-2.0' | Should -Be active, active, active
        Assert-Served 2.0
    }
}

Describe 'A member whose release has the certificates, and names them in flags' -Tag Recipes {
    BeforeAll {
        function New-TlsRelease([version] $Version, [string[]] $Flag = $strict) {
            $tree = Join-Path $demo.Folder $Version
            Copy-Item $demo.Driver.Certificates $tree -Recurse
            chmod -R a+rX $tree
            New-AppRelease $tree etcd $Version -Recipe etcd -Start (@('recipe/start.sh') + $Flag) -MigrationStart Manual `
                -Environment @{ ETCD_MEMBERS = $address } -WarningAction Ignore
        }
    }

    BeforeEach {
        $demo = New-EtcdDemo -Nodes 1
        Start-DemoTestbed -Demo $demo
        # Test-VmCutover needs a daemon without allowed signers.
        $null = $demo.VmNodes | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
        $address = $demo.Hosts[0].Address
        $demo.Driver.Certificates = Join-Path $demo.Folder 'tls'
        & "$root/scripts/cutover/etcd/make-certificates.sh" $demo.Driver.Certificates $address 2>$null
        $open = '--', '--peer-' | ForEach-Object { "${_}cert-file=peer-$address.crt", "${_}key-file=peer-$address.key" }
        $strict = $open + ('--', '--peer-' | ForEach-Object { "${_}trusted-ca-file=ca.crt", "${_}client-cert-auth" })
    }

    AfterEach { Close-Demo -Demo $demo }

    It 'is not switched to a release that drops TLS or client certificates, nor exported' {
        Publish-DemoRelease -Demo $demo -Release (New-TlsRelease 1.0)
        Publish-StandbyRelease -Demo $demo -Release (New-TlsRelease 2.0 @())
        { Switch-Etcd 2.0 } | Should -Throw '*must both use TLS for clients*'
        Publish-StandbyRelease -Demo $demo -Release (New-TlsRelease 3.0 $open)
        { Switch-Etcd 3.0 } | Should -Throw '*would weaken access*ETCD_CLIENT_CERT_AUTH*ETCD_PEER_CLIENT_CERT_AUTH*'
        { Export-AppVersion etcd -Node $demo.VmNodes -Force -ErrorAction Stop } | Should -Throw '*file on the host*'
    }

    It 'passes Test-VmCutover' {
        $tls = Get-EtcdTlsFlag -Demo $demo
        $etcdctl = "param(`$address, `$number) etcdctl --endpoints ${address}:2379 --command-timeout 1m '$($tls -join "' '")'"
        $test = @{
            Write = [scriptblock]::Create("$etcdctl put n`$number `$number")
            Read  = [scriptblock]::Create("$etcdctl get --prefix n --print-value-only")
        }

        $cases = Test-VmCutover $demo.Hosts (New-TlsRelease 1.0).Path (New-TlsRelease 2.0).Path @test -Aborts 3

        $cases | Where-Object Problems | ForEach-Object { "$($_.Phase) $($_.Fault): $($_.Problems)" } | Should -BeNullOrEmpty
        $cases | Should -HaveCount 56
    }
}
