# Compare-AppVersion -PerHop on a route through five nodes. Each runs nginx as a proxy and dnsmasq as a forwarder, and the last
# one responds. Version 2.0 has a fault on one node for each path.

Describe 'Compare-AppVersion -PerHop' -Tag Long {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Join-Path $PSScriptRoot '../../../module/testbed/VersionManager.Testbed.psd1')
        Import-TestedModule
        $testbed = "hops-$PID"
        $hosts = @(New-VmTestbed -Name $testbed -Nodes 5 -Temporary)
        $nodes = @($hosts | Connect-VmNode | ForEach-Object Name)
        $null = Install-VmNode -Node $nodes -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
        $secret = 'tiger-4711'
        $null = Set-AppSetting chain TOKEN -Secret ([Net.NetworkCredential]::new('', $secret).SecurePassword) -Node $nodes

        function Get-Proxy([int] $To) { "proxy_pass http://$($hosts[$To].Address):7280;" }

        # The faults are nginx directives, or options of dnsmasq, by the index of their node.
        function New-Chain([string] $Version, [hashtable] $HttpFault = @{}, [hashtable] $DnsFault = @{}) {
            $folder = (New-Item -ItemType Directory (Join-Path $TestDrive $Version)).FullName
            foreach ($index in 0..4) {
                $next = $hosts[[Math]::Min($index + 1, 4)].Address
                $http = $index -lt 4 ? (Get-Proxy ($index + 1)) : 'return 200 "price of $args $http_x_discount\n";'
                $pool = $index -ne 2 ? '' :
                    'location /pool { proxy_pass http://pool; proxy_http_version 1.1; proxy_set_header Connection ""; }'
                $temporary = 'client_body', 'fastcgi', 'proxy', 'scgi', 'uwsgi' | ForEach-Object { "${_}_temp_path /tmp/chain;" }
                Set-Content "$folder/$($hosts[$index].Address).nginx" @"
pid /tmp/chain.pid;
events {}
http {
    access_log off; $temporary
    upstream pool { server ${next}:7280; keepalive 1; }
    server { listen 7280; location / { $http } $pool $($HttpFault[$index]) }
}
"@
                $dns = $index -lt 4 ? "server=$next#7253" : 'address=/test/192.0.2.1'
                $options = 'port=7253', 'no-resolv', 'no-hosts', 'cache-size=0', $dns, $DnsFault[$index]
                Set-Content "$folder/$($hosts[$index].Address).dns" $options
            }
            Set-Content "$folder/run.sh" @'
#!/bin/sh
/usr/sbin/dnsmasq --no-daemon --conf-file="$VM_PATH/$VM_ADDRESS.dns" &
exec /usr/sbin/nginx -e stderr -c "$VM_PATH/$VM_ADDRESS.nginx" -g 'daemon off;'
'@
            & chmod 555 "$folder/run.sh"
            $null = New-AppRelease -Path $folder -Application chain -Version $Version -Start run.sh -Port tcp/7280, udp/7253
            $folder
        }

        function Compare-Path([string] $Path, [hashtable] $With = @{}) {
            $marker = "probe-$(Get-Random)"
            $arguments = @{ Node = $nodes; EntryNode = $nodes[0]; Port = 'tcp/7280'; Path = "${Path}?$marker"; Marker = $marker }
            foreach ($name in $With.Keys) { $arguments[$name] = $With[$name] }
            Compare-AppVersion chain -PerHop @arguments -ErrorAction Stop
        }

        # dnsmasq gives each forwarded query a random id, which is its first two bytes.
        function Compare-Query([hashtable] $With = @{}) {
            $query = 0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 8 + [char[]] 'probe-17' + 4 + [char[]] 'test' + 0, 0, 1, 0, 1
            $probe = @{ Node = $nodes; EntryNode = $nodes[0]; Port = 'udp/7253'; Body = [byte[]] $query; Marker = 'probe-17' }
            Compare-AppVersion chain -PerHop @probe @With -Normalize { $_.Bytes | Select-Object -Skip 2 } -ErrorAction Stop
        }

        function Get-Carried([int] $Index) { "$(Invoke-VmTestbedCommand $hosts[$Index] 'nft list set ip vmproxy carried')" }

        function Wait-Offloaded {
            foreach ($index in 0..3) {
                $next = "*$($hosts[$index + 1].Address) . tcp . 7280*"
                $null = Wait-Until { Get-Carried $index } -Is { $_ -like $next } -Because "node $index offloads its flows"
            }
        }

        Publish-TestVersion (New-Chain 1.0) -Application chain -Version 1.0 -Node $nodes
        $faulty = New-Chain 2.0 -DnsFault @{ 2 = 'alias=192.0.2.1,192.0.2.2' } -HttpFault @{
            1 = "location /drop { return 503; } location /detour { $(Get-Proxy 3) }"
            2 = "location /request { $(Get-Proxy 3) proxy_set_header X-Discount 50; }"
            3 = "location /response { $(Get-Proxy 4) add_header X-Tax 0; }"
        }
        $curl = "curl --silent --noproxy '*' --max-time 30 --no-buffer"
        $url = "http://$($hosts[0].Address):7280"
        $batch = "$curl --rate 40/s --output /dev/null --write-out '%{http_code}\n' '$url/background?[1-200]'"
        $loop = "for i in `$(seq 200); do test -e /run/stop && break; $batch; done; touch /run/done"
        $null = Invoke-VmTestbedCommand $hosts[4] "($loop) >/run/clients.log 2>&1 &"
    }

    AfterAll {
        if ($nodes) { $nodes | Disconnect-VmNode -ErrorAction Ignore }
        Remove-VmTestbed -Name $testbed
    }

    # This also shows that the previous test's trace has ended.
    BeforeEach { Wait-Offloaded }

    Context 'with a shadow' {
        BeforeAll { $null = Publish-AppVersion $faulty -Node $nodes -Shadow -ErrorAction Stop }

        It 'finds the same messages on all hops where there is no fault, and redacts secrets' {
            $result = Compare-Path /fine @{ Headers = @{ Authorization = $secret } }

            $result.Verdict | Should -Be Same -Because $result.Reason
            $result.Hops.To | Should -Be ($nodes[0..4] + $nodes[3..0] + '(client)')
            $result.Hops[4].Compared.Text | Should -Match 'Authorization: \*\*\*'
            "$($result.Hops.Baseline) $($result.Hops.Compared)" | Should -Not -Match $secret
        }

        It 'blames node <index> for <path>' -ForEach @(
            @{ Path = '/request'; Index = 2; Same = 3; Reason = '*a different message*' }
            @{ Path = '/response'; Index = 3; Same = 6; Reason = '*a different message*' }
            @{ Path = '/drop'; Index = 1; Same = 2; Reason = '*no message*' }
            @{ Path = '/detour'; Index = 1; Same = 2; Reason = '*an extra message*' }
        ) {
            $result = Compare-Path $Path

            $result.Node | Should -Be $nodes[$Index] -Because $result.Reason
            $result.Verdict | Should -Be Different
            $result.Reason | Should -BeLike $Reason
            @($result.Hops | Where-Object IsSame -NE $true)[0].Number | Should -Be ($Same + 1)
            $result.Hops | Out-String -Width 80 | Should -Match "(?m)^ +$($Same + 1) .* False +\S"
        }

        It 'locates a fault over UDP, with -Normalize' {
            $result = Compare-Query

            $result.Node | Should -Be $nodes[2] -Because $result.Reason
            $result.Hops[7].Baseline.Bytes[-1], $result.Hops[7].Compared.Bytes[-1] | Should -Be 1, 2
        }

        It 'probes with a command in the guests' {
            $command = '/usr/bin/curl', '--silent', '--noproxy', '*', 'http://127.0.0.1:7280/request?probe-18'
            $result = Compare-AppVersion chain -PerHop -Node $nodes -EntryNode $nodes[0] -Command $command -Marker probe-18

            $result.Node | Should -Be $nodes[2] -Because $result.Reason
            $result.Hops[-1].Compared.Text | Should -BeLike 'price of probe-18 50*'
        }

        It 'blames nobody if the faulty node is not traced' {
            $result = Compare-Path /response @{ Node = $nodes[0, 1, 2, 4] }

            $result.Verdict, $result.Node | Should -Be 'Inconclusive', $null
            $result.Reason | Should -BeLike "*$($hosts[3].Address), which was not traced*"
        }

        It 'refuses <id>' -ForEach @(
            @{ Id = 'InvalidProbe'; With = @{ Marker = 'absent' } }
            @{ Id = 'PortNotFound'; With = @{ Port = 'tcp/7281' } }
            @{ Id = 'VersionNotFound'; With = @{ Version = '3.0' } }
            @{ Id = 'NormalizeFailed'; With = @{ Normalize = { } } }
        ) {
            { Compare-Path /fine $With } | Should -Throw -ErrorId "$Id,*"
        }

        It 'sends no probe with -WhatIf' {
            $probes = { @(Get-AppEvent chain -Node $nodes[0] | Where-Object Message -Like '*traced probe*').Count }
            $before = & $probes
            $before | Should -BeGreaterThan 0

            Compare-Path /fine @{ WhatIf = $true } | Should -BeNullOrEmpty

            & $probes | Should -Be $before
        }

        It 'refuses a second trace until the first has expired' {
            $body = '{"versions":["1.0","2.0"],"marker":"abandoned","seconds":15}'
            $null = Invoke-VmTestbedCommand $hosts[1] "vmproxy call PUT /v1/traces/chain/0123456789abcdef --data '$body'"
            Get-Carried 1 | Should -Not -BeLike '*7280*'

            { Compare-Path /fine } | Should -Throw -ErrorId 'TraceInUse,*'

            Wait-Offloaded
            (Compare-Path /fine).Verdict | Should -Be Same
        }

        It 'ends its traces when it is stopped' {
            $shell = [powershell]::Create()
            try {
                $null = $shell.AddCommand('Import-Module').AddArgument((Get-Module VersionManager).Path).AddStatement()
                $probe = @{ Application = 'chain'; PerHop = $true; Node = $nodes; EntryNode = $nodes[0]; Marker = 'probe-19' }
                $probe += @{ Command = '/bin/sleep', '200'; TimeoutSec = 300 }
                $null = $shell.AddCommand('Compare-AppVersion').AddParameters($probe).BeginInvoke()
                $null = Wait-Until { Get-Carried 1 } -Is { $_ -notlike '*7280*' } -Because 'the trace has begun'
                $shell.Stop()
            }
            finally { $shell.Dispose() }

            Wait-Offloaded
        }
    }

    Context 'with two real versions' {
        BeforeAll {
            Publish-TestVersion $faulty -Application chain -Version 2.0 -Node $nodes
            $versions = @{ Version = '2.0'; Baseline = '1.0' }
        }

        It 'locates faults over TCP and UDP' {
            (Compare-Path /response $versions).Node | Should -Be $nodes[3]
            (Compare-Query $versions).Node | Should -Be $nodes[2]
        }

        It 'blames nobody if the probe takes a connection that was offloaded before' {
            $null = Invoke-VmTestbedCommand $hosts[4] "$curl $url/pool"

            $result = Compare-Path /pool $versions

            $result.Verdict, $result.Node | Should -Be 'Inconclusive', $null
            $result.Reason | Should -BeLike "2.0 on $($nodes[2]) has an offloaded connection with $($nodes[3])*"
        }
    }

    It 'has failed no request of the clients' {
        $null = Invoke-VmTestbedCommand $hosts[4] 'touch /run/stop'
        Wait-Until { Invoke-VmTestbedCommand $hosts[4] 'find /run -maxdepth 1 -name done' } -Because 'the client has stopped'

        $statuses = Invoke-VmTestbedCommand $hosts[4] 'cat /run/clients.log'
        $statuses.Count | Should -BeGreaterThan 200
        $statuses | Sort-Object -Unique | Should -Be 200
    }
}
