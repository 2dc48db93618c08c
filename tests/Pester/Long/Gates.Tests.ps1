# Good and broken releases of a site in nginx, behind HAProxy with health checks. The clients are curl.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes, $addresses = $fleet.Nodes, ($fleet.Hosts | ForEach-Object Address)
    $site = "http://$($addresses[0]):7480"
    $state = @{ Version = 0; Clients = @() }
    # One request in 250 is for /checkout.
    $mix = @('/', '/items/1', '/items/2') * 83 + '/checkout'

    function New-Site([string] $Rule, [string] $Command, [hashtable] $With = @{}) {
        $state.Version++
        $number = $state.Version
        $plain = ($number -eq 1) ? 'old' : 'config'
        $temporary = 'client_body', 'fastcgi', 'proxy', 'scgi', 'uwsgi' | ForEach-Object { "${_}_temp_path /tmp/site;" }
        $files = @{
            'run.sh'                    = "#!/bin/sh`n$Command`nexec /usr/sbin/nginx -e stderr -p `$PWD -c nginx.conf`n"
            'nginx.conf'                = @"
daemon off; pid /tmp/site.pid; events {}
http { access_log off; log_not_found off; $temporary server {
    listen 7482; root public; default_type text/html;
    if (`$uri = /status) { return 200; }
    $Rule
    location ~ ^/(items/\d|checkout|)$ { return 200 "$number"; }
    location = /assets/config.js { default_type text/javascript; return 200 generated; }
    location /assets { try_files `$uri /; }
} }
"@
            "public/assets/$number.js"  = "script $number"
            "public/assets/$plain.js"   = 'plain'
            "public/assets/$number.php" = 'source'
            'public/assets/site.css'    = "style $number"
        }
        $usual = @{ Start = 'run.sh'; Strategy = 'Single'; Gateway = @{ listen = 'tcp/7481'; upstream = 7482 } }
        New-TestRelease site "$number.0" -Files $files -With ($usual + $With)
    }

    # A step waits for a route according to its recent share of the requests, so these must have the clients' mix.
    function Send-History { $null = curl -s -m 20 --noproxy '*' @($mix * 3 | ForEach-Object { "$site$_" }) }

    function Start-Client([string] $Origin = $site, [string[]] $Path = $mix) {
        $list = Join-Path $TestDrive (New-Guid)
        @($Path | ForEach-Object { "url = $Origin$_" }) * [math]::Ceiling(20000 / $Path.Count) | Set-Content $list
        $arguments = '-s', '--noproxy', '*', '--rate', '150/s', '-K', $list
        $state.Clients += Start-Process curl $arguments -PassThru -RedirectStandardOutput "$list.out"
    }

    function Invoke-Rollout([string] $Release, [hashtable] $With = @{}) {
        try { Invoke-AppUpgrade $Release -Node $nodes -DrainSec 0 -Retire @With 6>$null 3>$null }
        catch {
            if ($_.FullyQualifiedErrorId -notmatch '^Rollout(Failed|Paused),') { throw }
            Write-Information "$_" -InformationAction Continue
            @{ State = $_.TargetObject.State; Message = "$_" }
        }
    }

    # What the nodes respond, without repetitions.
    function Get-Page([string] $Path) {
        $addresses | ForEach-Object { curl -s -m 20 --noproxy '*' "http://${_}:7481$Path" } | Select-Object -Unique
    }

    $null = Invoke-Rollout (New-Site)
    $balancer = 'listen site', 'bind :7480', 'mode http', 'balance roundrobin', 'option httpchk GET /status',
    'timeout connect 9s', 'timeout client 30s', 'timeout server 30s', 'timeout check 9s'
    $balancer += $addresses | ForEach-Object { "server $_ ${_}:7481 check inter 100ms fall 100" }
    $null = Invoke-TestNode 0 "echo '$($balancer -join "`n")' >/tmp/site.cfg && /usr/sbin/haproxy -D -f /tmp/site.cfg"
    Send-History
}

AfterAll { Remove-TestFleet }

Describe 'A rollout behind HAProxy' -Tag Long {
    AfterEach {
        $state.Clients | Stop-Process
        $state.Clients = @()
        if ((Get-AppRollout site -Node $nodes).State -eq 'Paused') { $null = Stop-AppRollout site -Node $nodes -Confirm:$false }
    }

    It 'pauses if only health checks reach the release' {
        $result = Invoke-Rollout (New-Site 'location = /checkout { return 500; }') @{ SampleTimeoutSec = 4 }
        $result.State | Should -Be Paused
        $result.Message | Should -Match '0 of 50 requests.* Health checks'
    }

    It 'pauses if only the canary has clients' {
        Start-Client "http://$($addresses[0]):7481"
        $result = Invoke-Rollout (New-Site) @{ SampleTimeoutSec = 6 }
        $result.State | Should -Be Paused
        $result.Message | Should -Match "0 of 50 requests to $($nodes[1]), $($nodes[2])"
    }

    It 'rolls back and reports <Verdict>' -ForEach @(
        @{ Broken = @{ Rule = 'return 404;' }; Verdict = 'got 404' }
        @{ Broken = @{ Rule = 'location = /checkout { return 500; }' }; Verdict = 'GET /checkout' }
        @{ Broken = @{ Command = 'perl -e ''for (1..10) { $x .= 1 x 2e7; sleep 1 } sleep'' &' }; Verdict = 'MB of memory' }
        @{
            Broken  = @{ Command = '(sleep 2; perl -e ''$x = 1 x 2e8''; kill $$) &'; With = @{ Memory = '64M' } }
            Verdict = 'ran out of memory'
        }
    ) {
        Send-History
        Start-Client
        $result = Invoke-Rollout (New-Site @Broken)
        $result.State | Should -Be RolledBack
        $result.Message | Should -Match $Verdict
        Get-Page /checkout | Should -Be 1
        $report = Export-VmReport site -Node $nodes -Path (Join-Path $TestDrive "$($state.Version).html")
        Get-Content $report -Raw | Should -Match $Verdict
    }

    It 'rolls back if pages fail on the last node alone' {
        Start-Client
        $name = Invoke-TestNode 2 hostname
        $result = Invoke-Rollout (New-Site "if (`$hostname = $name) { return 404; }")
        $result.State | Should -Be RolledBack
        $result.Message | Should -Match "$($nodes[2]): GET /"
    }

    It 'serves the assets of both versions on every node, during a canary and after its rollback' {
        $release = New-Site -With @{ Asset = @{ '/assets/' = './public/assets' } }
        $new = $state.Version
        $null = Invoke-Rollout $release @{ MinimumSample = 0; ObserveSec = 0; RequireApproval = $true; ApprovalTimeoutSec = 0 }
        Get-Page /assets/1.js | Should -Be 'script 1'
        Get-Page /assets/$new.js | Should -Be "script $new"
        Get-Page /assets/site.css | Should -Be "style $new", 'style 1'
        Get-Page /assets/old.js | Should -Be plain
        Get-Page /assets/config.js | Should -Be generated
        Get-Page /assets/1.php | Should -Be $new, 'source'

        $null = Stop-AppRollout site -Node $nodes -Confirm:$false
        Wait-Until { Get-AppVersion site -Node $nodes | Where-Object ReleaseBytes } -Is { $_.Count -eq 3 } -Because 'it is gone'
        Get-Page /assets/$new.js | Should -Be "script $new"
    }

    It 'completes with an accepted change, while a client requests bad URLs' {
        Start-Client
        $release = New-Site 'location = /checkout { return 410; }'
        $gate = { Start-Client -Path '/wp-login.php', '/items/99', '/.env' }
        (Invoke-Rollout $release @{ AcceptStatus = '/checkout 410'; Gate = $gate; BakeSec = 5 }).State | Should -Be Completed
    }

    It 'pauses for a partial change, and needs one approval' {
        # With three paths and three nodes in turn, one node would get only the changed URL, and see the whole route fail.
        Start-Client -Path '/', '/items/1', '/', '/items/2'
        $result = Invoke-Rollout (New-Site 'location = /items/2 { return 410; }') @{ SampleTimeoutSec = 8 }
        $result.Message | Should -BeLike "*-AcceptStatus 'GET /items/{id} 410'*"
        Get-Page /items/2 | Should -Be ($state.Version - 1)
        (Approve-AppRollout site -Node $nodes -Confirm:$false 6>$null).State | Should -Be Completed
    }
}
