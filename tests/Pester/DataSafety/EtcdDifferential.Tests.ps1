# After a switch, and after a restart that follows it, clients read what they read from a server that was never switched.
# Twenty consecutive seeds share their switches and the server's settings. Each has its own keys, leases, users and roles.

BeforeDiscovery {
    $first = [int]($env:VM_SEED ?? 1)
    $script:batches = $first..($first + [int]($env:VM_SEED_COUNT ?? 20) - 1) | Group-Object { [math]::Floor(($_ - 1) / 20) } |
        ForEach-Object { @{ Batch = [int]$_.Name; Seeds = $_.Group } }
}

Describe 'etcd compared with a server that is not switched' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot '../Recipes/EtcdFleet.ps1')
        $demo = New-EtcdDemo -Nodes 1
        Start-CutoverFleet -Demo $demo
        $key = [Security.Cryptography.RSA]::Create(2048)
        $releases = foreach ($version in '1.0', '2.0') {
            $parameters = Initialize-CutoverRelease -Demo $demo -Version $version
            Set-Content "$($parameters.Path)/jwt.key" $key.ExportRSAPrivateKeyPem()
            Set-Content "$($parameters.Path)/jwt.pub" $key.ExportSubjectPublicKeyInfoPem()
            New-AppRelease @parameters
        }
        Publish-DemoRelease -Demo $demo -Release $releases[0]
        Publish-StandbyRelease -Demo $demo -Release $releases[1]
        # differential.py has the same one.
        $password = 'root "secret" $1'
        $null = $demo.VmNodes | Set-AppSetting etcd ETCD_ROOT_PASSWORD -Secret (
            [Net.NetworkCredential]::new('', $password).SecurePassword)

        function Get-SeededSetting {
            param([random] $Random)
            $choices = [ordered]@{
                ETCD_MAX_TXN_OPS = 32, 128, 512; ETCD_MAX_REQUEST_BYTES = 16384, 65536, 1572864
                ETCD_QUOTA_BACKEND_BYTES = 0, 256MB, 4GB; ETCD_SNAPSHOT_COUNT = 20, 500, 100000
                ETCD_AUTO_COMPACTION_MODE = 'periodic', 'revision'; ETCD_AUTO_COMPACTION_RETENTION = 0, 100000
                ETCD_AUTH_TOKEN = 'RS256', 'PS512' | ForEach-Object { "jwt,pub-key=jwt.pub,priv-key=jwt.key,sign-method=$_" }
            }
            $settings = @{}
            foreach ($name in $choices.Keys) { $settings[$name] = "$($choices[$name][$Random.Next($choices[$name].Count)])" }
            $settings
        }

        # Returns the process and its client endpoint.
        function Start-Reference {
            param([hashtable] $Settings)
            $client, $peer = 1, 2 | ForEach-Object { "127.0.0.1:$(Get-FreePort)" }
            $arguments = "--data-dir=$TestDrive/$(New-Guid)", "--listen-client-urls=http://$client", '--unsafe-no-fsync',
                "--advertise-client-urls=http://$client", "--listen-peer-urls=http://$peer", '--election-timeout=500'
            $with = @{ Environment = $Settings; WorkingDirectory = "$($demo.Folder)/1.0" }
            (Start-Process /usr/bin/etcd $arguments @with -RedirectStandardError "$TestDrive/reference.log" -PassThru), $client
        }

        function Restart-Version {
            param([version] $Version)
            $null = Stop-AppVersion etcd $Version -Node $demo.VmNodes -NotObsolete -Force -Confirm:$false `
                -ErrorAction Stop -WarningAction SilentlyContinue
            $null = New-VmGuest etcd $Version -Node $demo.VmNodes -ErrorAction Stop
            $null = Wait-Until -Because "$Version runs" -TimeoutSeconds 120 {
                (Get-AppVersion etcd $Version -Node $demo.VmNodes).State -eq 'Running'
            }
        }

        function Send-Command {
            param([Diagnostics.Process] $Process, [string] $Command)
            $Process.StandardInput.WriteLine($Command)
            $line = $Process.StandardOutput.ReadLine() ?? $(throw "The client failed in '$Command'.")
            ConvertFrom-Json -InputObject $line -AsHashtable
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    Context 'batch <Batch>' -ForEach $batches {
        BeforeAll {
            $random = [random]::new($Batch)
            $settings = Get-SeededSetting $random
            foreach ($name in $settings.Keys) { $null = $demo.VmNodes | Set-AppSetting etcd $name $settings[$name] }
            Switch-Etcd 1.0
            '2.0', '1.0' | ForEach-Object { Restart-Version $_ }
            $reference, $endpoint = Start-Reference $settings
            $arguments = 'tests.Differential.etcd.differential', "$($demo.Hosts[0].Address):2379", $endpoint,
                ($Batch % 5 ? 'open' : 'auth')
            $start = [Diagnostics.ProcessStartInfo]::new("$root/scripts/clients/python.sh")
            $arguments + (1..20).ForEach({ 20 * $Batch + $_ }) | ForEach-Object { $start.ArgumentList.Add($_) }
            $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
            $client = [Diagnostics.Process]::Start($start)

            $script:stages = [ordered]@{}
            foreach ($version in '2.0', '1.0') {
                $null = Send-Command $client write
                Switch-Etcd $version
                $stages["the switch to $version"] = Send-Command $client compare
                Restart-Version $version
                $stages["the restart of $version"] = Send-Command $client compare
            }
            $null = Send-Command $client clear

            if ($random.Next(2)) {
                $null = Invoke-EtcdHttp 'v3beta/maintenance/alarm' @{ action = 'ACTIVATE'; alarm = 'NOSPACE'; memberID = 1 }
                try { { Switch-Etcd 2.0 } | Should -Throw '*alarm NOSPACE*' }
                finally { $null = Invoke-Etcdctl alarm, disarm }
            }
        }

        AfterAll { $client, $reference | Where-Object { $_ } | Stop-Process -ErrorAction Ignore }

        It 'reads the same with seed <_>' -ForEach $Seeds {
            $stages.Count | Should -Be 4
            foreach ($stage in $stages.Keys) {
                $stages[$stage].Keys | Should -Contain "$_"
                $stages[$stage]["$_"] | Should -BeNullOrEmpty -Because "$stage changes nothing"
            }
        }
    }
}
