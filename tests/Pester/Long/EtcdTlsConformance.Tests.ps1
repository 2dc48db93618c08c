# Repeats the conformance test of the etcd recipe with TLS.

Describe 'An etcd member whose release has the certificates, and names them in flags' -Tag Long {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'EtcdFleet.ps1')

        function New-TlsRelease([version] $Version) {
            $tree = Join-Path $demo.Folder $Version
            Copy-Item $demo.Driver.Certificates $tree -Recurse
            chmod -R a+rX $tree
            New-AppRelease $tree etcd $Version -Recipe etcd -Start (@('recipe/start.sh') + $strict) -MigrationStart Manual `
                -Environment @{ ETCD_MEMBERS = $address; ETCD_LISTEN_CLIENT_URLS = 'https://0.0.0.0:2379' } -WarningAction Ignore
        }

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

    AfterAll { Close-Demo -Demo $demo }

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
