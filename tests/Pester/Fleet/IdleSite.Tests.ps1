# The plain commands on one node without clients: a broken release is rolled back, and no write is lost or doubled.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $node = $fleet.Nodes[0]
    $server = @'
import http.server, os, sys

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status = int(os.environ.get('STATUS', sys.argv[2]))
        self.send_response(status if self.headers['Host'] == 'shop.test' else 400)
        self.end_headers()
        self.wfile.write(os.environ['VM_VERSION'].encode())

    def do_POST(self):
        with open('/data/rows', 'a') as rows:
            rows.write('row\n')
        self.do_GET()

http.server.ThreadingHTTPServer(('', int(sys.argv[1])), Handler).serve_forever()
'@

    function New-Site([string] $Name, [string] $Version, [int] $Status, [hashtable] $With) {
        $start = '/usr/bin/python3', 'server.py', $port, $Status
        New-TestRelease $Name $Version @{ 'server.py' = $server } (@{ Start = $start } + $With)
    }

    function Send-Request([int] $Port, [string] $Method = 'GET') {
        curl -fsS --noproxy '*' -m 20 -X $Method -H 'Host: shop.test' "http://$($fleet.Hosts[0].Address):$Port/"
    }
}

AfterAll {
    Get-AppVersion -Node $node | Where-Object { $_.Application -like 'idle-*' -and $_.State -eq 'Running' } |
        Sort-Object IsDefault | Stop-AppVersion -Force -Accept Access, Loss -DrainSec 0 -WarningAction Ignore
}

Describe 'A site behind the gateway that needs a Host header' -Tag Integration {
    BeforeAll {
        $port = 7691
        $with = @{ Gateway = @{ listen = 'tcp/7690'; upstream = $port }; State = '/data'; SharedState = $true }
        Publish-TestVersion (New-Site idle-web 1.0 200 $with) idle-web 1.0 -Node $node
        $null = Send-Request 7690
    }

    It 'is rolled back if it responds with 500' {
        { Invoke-AppUpgrade (New-Site idle-web 2.0 500 $with) -Node $node } |
            Should -Throw '*GET / got 500 from the new version, and 200 from the old one*' -ErrorId 'RolloutFailed,*'

        Send-Request 7690 | Should -Be '1.0'
    }

    It 'passes only the gates that have examined something' {
        $lines = Invoke-AppUpgrade (New-Site idle-web 2.1 200 $with) -Node $node -ObserveSec 0 -MinimumSample 0 6>&1 | Out-String

        $lines | Should -BeLike '*Pages on *: Passed. GET / got 200 from both*Errors: Skipped*Latency: Skipped*Routes: Skipped*'
    }

    It 'gets one row for one POST' {
        Send-Request 7690 POST | Should -Be '2.1'

        Invoke-VmGuest idle-web 1.0 -Node $node cat /data/rows | Should -Be row
    }
}

Describe 'A deployment file' -Tag Integration {
    It 'restores a setting with which the site responds with 500' {
        $folder = (New-Item "$TestDrive/site/server.py" -Value $server -Force).DirectoryName
        $file = @'
@{
    Application = 'idle-file'; Settings = @{ STATUS = '200'; ALLOWED_HOSTS = 'shop.test' }; Rollout = @{ ObserveSec = 0 }
    Release = @{ Start = '/usr/bin/python3', 'server.py', '7697', '200'; Gateway = @{ listen = 'tcp/7696'; upstream = 7697 } }
}
'@
        Set-Content "$folder/deploy.psd1" $file
        $null = Invoke-AppUpgrade $folder -Version 1.0 -Node $node
        Set-Content "$folder/deploy.psd1" $file.Replace("STATUS = '200'", "STATUS = '500'")

        { Invoke-AppUpgrade $folder -Node $node } | Should -Throw '*GET / got 500*'

        Send-Request 7696 | Should -Be '1.0'
    }
}

Describe 'A site without a gateway' -Tag Integration {
    It 'is rolled back if it responds with 500' {
        $port = 7692
        $with = @{ Port = "tcp/$port"; Environment = @{ ALLOWED_HOSTS = 'shop.test' } }
        Publish-TestVersion (New-Site idle-direct 1.0 200 $with) idle-direct 1.0 -Node $node

        { Invoke-AppUpgrade (New-Site idle-direct 2.0 500 $with) -Node $node } | Should -Throw '*GET / got 500*'

        Send-Request $port | Should -Be '1.0'
    }
}

Describe 'A store without a strategy' -Tag Integration {
    BeforeAll {
        $port = 7693
        $with = @{ Port = "tcp/$port"; State = '/data' }
        Publish-TestVersion (New-Site idle-store 1.0 200 $with) idle-store 1.0 -Node $node
        $null = Send-Request $port POST
        $release = New-Site idle-store 2.0 200 $with
    }

    It 'does not start empty' {
        { Publish-AppVersion $release -Node $node -ErrorAction Stop } | Should -Throw '*-Accept StateNotCopied*'

        Get-AppVersion idle-store -Node $node | Should -HaveCount 1
    }

    It 'gets no rollout that could not roll back' {
        { Invoke-AppUpgrade $release -Node $node -Accept StateNotCopied } |
            Should -Throw '*-Accept RollbackLosesWrites*' -ErrorId 'PreflightFailed,*'
    }

    It 'keeps its writes unless a rollback accepts their loss' {
        $null = Publish-AppVersion $release -Node $node -Accept StateNotCopied 3>$null | Wait-AppUpgrade
        Send-Request $port POST | Should -Be '2.0'

        { Undo-AppUpgrade idle-store 2.0 -Node $node -Force -ErrorAction Stop } | Should -Throw -ErrorId 'HarmNotAccepted,*'
        { Stop-AppVersion idle-store 2.0 -Node $node -Force -ErrorAction Stop } | Should -Throw '*RollbackLosesWrites*'

        (Undo-AppUpgrade idle-store 2.0 -Node $node -Force -Accept RollbackLosesWrites 3>$null).To | Should -Be '1.0'
    }
}

Describe 'A store with -FanOut' -Tag Integration {
    It 'does not go back to a version that has missed a write' {
        $port = 7695
        $with = @{ Gateway = @{ listen = 'tcp/7694'; upstream = $port }; FanOut = $true; State = '/data' }
        $with.MigrateHook = '/bin/true'
        '1.0', '2.0' | ForEach-Object { Publish-TestVersion (New-Site idle-fan $_ 200 $with) idle-fan $_ -Node $node }
        $null = Stop-AppVersion idle-fan 1.0 -Node $node -NotObsolete -DrainSec 0 -Force
        Send-Request 7694 POST | Should -Be '2.0'
        $null = New-VmGuest idle-fan 1.0 -Node $node

        { Undo-AppUpgrade idle-fan 2.0 -Node $node -Force -ErrorAction Stop } | Should -Throw '*has missed some*'
    }
}
