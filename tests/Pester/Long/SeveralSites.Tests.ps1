# Runs docs/guides/several-sites.md as written, with two Express applications. The clients are curl and ws.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    $root = Convert-Path (Join-Path $PSScriptRoot '../../..')
    $page = "$root/docs/guides/several-sites.md"
    $testbed = "sites-$PID"
    $node = & (Get-RepositoryScript 'New-Testbed.ps1') -Name $testbed -Nodes 1 -Systemd
    $clients = [Collections.Generic.List[Diagnostics.Process]]::new()
    foreach ($site in 'shop', 'blog') {
        Invoke-VmTestbedCommand $node @"
mkdir -p /etc/letsencrypt/live/$site.test && cd /etc/letsencrypt/live/$site.test &&
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$site.test -keyout privkey.pem -out fullchain.pem 2>/dev/null &&
cat fullchain.pem
"@ | Set-Content "$TestDrive/$site.pem"
    }

    $app = New-Item -ItemType Directory "$TestDrive/app"
    Copy-Item "$root/samples/Nodejs/package*.json" $app
    $null = npm ci --prefix $app --ignore-scripts --no-audit --no-fund --prefer-offline
    $LASTEXITCODE | Should -Be 0
    Set-Content "$app/server.js" @"
import express from 'express';
import { WebSocketServer } from 'ws';
const app = express(), name = process.env.VM_APPLICATION + ' ' + process.env.VM_VERSION;
$([regex]::Match((Get-Content $page -Raw), '(?s)```js\n(.*?)```').Groups[1].Value)
app.get('/', (request, response) => response.send(name));
app.get('/client', (request, response) => response.json([request.ip, request.protocol, request.hostname]));
new WebSocketServer({ server: app.listen(8000, '0.0.0.0') }).on('connection', ws => ws.on('message', () => ws.send(name)));
"@
    Set-Content "$app/client.js" @"
import { readFileSync } from 'node:fs';
import WebSocket from 'ws';
const ca = readFileSync('$TestDrive/shop.pem');
const ws = new WebSocket('wss://$($node.Address)', { servername: 'shop.test', headers: { Host: 'shop.test' }, ca });
ws.on('open', () => process.stdin.on('data', line => ws.send(line)));
ws.on('message', data => console.log(String(data))).on('close', () => process.exit(1));
"@
    $guide = Start-TestGuide -Path $page -Hosts $node -Folder $TestDrive -Setup @"
'shop', 'blog' | ForEach-Object { cp -a '$app' `$_ }
Connect-VmNode n1 | Install-VmNode
# ssh takes its home folder from /etc/passwd.
function ssh { `$input | /usr/bin/ssh -F "`$HOME/.ssh/config" @args }
"@

    function Get-CurlOption([string] $Site) {
        '-s', '--proxy', '', '--max-time', '30', '--connect-to', "::$($node.Address):", '--cacert', "$TestDrive/$Site.pem"
    }

    function Start-Client([string] $Program, [string[]] $Arguments) {
        $start = [Diagnostics.ProcessStartInfo]::new($Program, $Arguments)
        $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
        $clients.Add([Diagnostics.Process]::Start($start))
        $clients[-1]
    }

    function Get-Reply([Diagnostics.Process] $Socket) {
        $Socket.StandardInput.WriteLine()
        $Socket.StandardOutput.ReadLineAsync().WaitAsync([timespan]::FromSeconds(60)).Result
    }

    1..3 | ForEach-Object { $null = Invoke-GuideBlock $guide }
}

AfterAll {
    if ($guide) { $guide.Process.Kill() }
    foreach ($client in $clients) { $client.Kill($true) }
    & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name $testbed
}

Describe 'docs/guides/several-sites.md' -Tag Long {
    It 'serves <_> with its own certificate, and with the real address and scheme of the client' -ForEach shop, blog {
        $headers = 'For: 192.0.2.1', 'Proto: http', 'Host: other.test' | ForEach-Object { '-H', "X-Forwarded-$_" }

        curl (Get-CurlOption $_) --location "http://$_.test/" | Should -Be "$_ 1.0"
        curl (Get-CurlOption $_) @headers "https://$_.test/client" | ConvertFrom-Json |
            Should -Be ($node.Address -replace '\d+$', '254'), https, "$_.test"
    }

    It 'rejects <Url>' -ForEach @(
        @{ Url = 'https://other.test'; Message = '*unrecognized name*' }
        @{ Url = 'http://shop.test:8081'; Message = 'Failed to connect*' }
        @{ Url = 'http://blog.test:8082'; Message = 'Failed to connect*' }
    ) {
        curl (Get-CurlOption shop) --write-out '%{errormsg}' $Url | Should -BeLike $Message
    }

    It 'upgrades one site with no failed request or closed WebSocket' {
        $guide.Blocks | Should -Be 4
        $socket = Start-Client node "$app/client.js"
        Get-Reply $socket | Should -Be 'shop 1.0'
        $load = foreach ($site in 'shop', 'blog') {
            $null = New-Item "$TestDrive/$site.log"
            $loop = "until [ -e $TestDrive/stop ]; do curl `"`$@`"; done >>$TestDrive/$site.log"
            Start-Client sh @(
                '-c', $loop, 'sh'; Get-CurlOption $site; '--rate', '40/s', '-w', ' %{http_code}\n', "https://$site.test/?[1-40]"
            )
        }
        Wait-Until { @(Get-Content "$TestDrive/shop.log").Count -gt 100 } -Because 'the shop has traffic'

        $null = Invoke-GuideBlock $guide

        $null = New-Item "$TestDrive/stop"
        $load | Wait-Process -Timeout 60
        Get-Content "$TestDrive/shop.log" | Get-Unique | Should -Be 'shop 1.0 200', 'shop 2.0 200'
        Get-Content "$TestDrive/blog.log" | Get-Unique | Should -Be 'blog 1.0 200'
        Get-Reply $socket | Should -Be 'shop 1.0'
        Get-Reply (Start-Client node "$app/client.js") | Should -Be 'shop 2.0'
    }
}
