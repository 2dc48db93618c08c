# Health and metrics on a real host, with busybox as the application, curl as the client and Debian's Prometheus.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = (Get-TestFleet).Nodes[2]
    $curl = "curl --silent --show-error --noproxy '*' --max-time 60"
    $configuration = '/etc/vmproxy/vmproxy.json'
    $null = Invoke-TestNode 2 @"
mkdir -p /etc/vmproxy; cat $configuration >/run/pulse.json || echo {} >/run/pulse.json
echo '{"healthIntervalSeconds": 0.3}' >$configuration
"@
    $null = Install-VmNode $node -MetricsListen 127.0.0.1:9477 -ErrorAction Stop
    $null = Invoke-TestNode 2 @"
mkdir /run/pulse; cd /run/pulse
echo "scrape_configs: [{job_name: vmproxy, scrape_interval: 1s, static_configs: [targets: ['127.0.0.1:9477']]}]" >scrape.yml
timeout 300 prometheus --config.file scrape.yml --storage.tsdb.path data \
    --web.listen-address 127.0.0.1:9490 >log 2>&1 </dev/null &
echo `$! >pid
"@
    Set-AppSetting pulse PASSWORD -Secret ([Net.NetworkCredential]::new('', 'open-sesame').SecurePassword) -Node $node
    $files = @{
        'run.sh'          = "#!/bin/sh`necho `$`$ >/tmp/pid`nexec busybox httpd -f -p 8000`n"
        'health.sh'       = "#!/bin/sh`necho `"login with `$PASSWORD`"`ntest ! -e /tmp/broken`n"
        'index.html'      = 'ok'
        'cgi-bin/fail.sh' = "#!/bin/sh`nprintf 'Status: 500 Error\r\n\r\n'`n"
    }
    $with = @{ Start = 'run.sh'; HealthHook = 'health.sh'; Strategy = 'Single' }
    $with.Gateway = @{ listen = 'tcp/7394'; upstream = 8000 }
    Publish-TestVersion (New-TestRelease pulse 1.0 -Files $files -With $with) -Application pulse -Version 1.0 -Node $node
    $null = Invoke-TestNode 2 "$curl 'http://127.0.0.1:7394/?[1-30]' 'http://127.0.0.1:7394/cgi-bin/fail.sh?[1-10]'"

    function Wait-Health([scriptblock] $Is) { Wait-Until { Get-AppHealth pulse -Node $node } -Is $Is -Because "$Is" }

    function Get-Sample([string] $Query) {
        $json = Invoke-TestNode 2 "$curl --retry 9 --retry-connrefused -d 'query=$Query' 127.0.0.1:9490/api/v1/query 2>/dev/null"
        (ConvertFrom-Json $json).data.result | ForEach-Object { [double] $_.value[1] }
    }
}

AfterAll {
    $null = Stop-AppVersion pulse 1.0 -Node $node -DrainSec 0 -Force -Accept Access, Loss, WrongResult -WarningAction Ignore
    Remove-AppSetting pulse PASSWORD -Node $node -Force
    $null = Invoke-TestNode 2 "kill `$(cat /run/pulse/pid); mv /run/pulse.json $configuration"
    $null = Install-VmNode $node -Force
}

Describe 'Health on a host' -Tag Long {
    It 'shows requests, errors, latency and memory' {
        $health = Wait-Health { $_.Requests -eq 40 -and $_.Health -eq 'Healthy' }

        $health.Errors, $health.ErrorPercent, $health.Restarts | Should -Be 10, 25, 0
        $health.LatencyP50, $health.MemoryBytes | Should -BeGreaterThan 0
    }

    It 'reports a failing hook without its secret, and its recovery' {
        Invoke-VmGuest pulse 1.0 -Node $node touch /tmp/broken
        (Wait-Health { $_.Health -eq 'Unhealthy' }).Reason | Should -Be 'The health hook exited with status 1: login with ***'
        (Get-AppVersion pulse -Node $node).Reason | Should -BeLike 'Unhealthy.*'

        Invoke-VmGuest pulse 1.0 -Node $node rm /tmp/broken
        (Wait-Health { $_.Health -eq 'Healthy' }).Reason | Should -BeNullOrEmpty
    }

    It 'counts a crash' {
        Invoke-VmGuest pulse 1.0 -Node $node -Command sh, -c, 'kill -9 $(cat /tmp/pid)' -ErrorAction Ignore

        (Wait-Health { $_.Restarts -and $_.Health -eq 'Healthy' }).Restarts | Should -Be 1
    }

    It 'is scraped by Prometheus' {
        Wait-Until { (Get-Sample 'vmproxy_request_duration_seconds_count{application="pulse"}') -eq 40 } -Because 'it scrapes'

        Get-Sample 'vmproxy_request_errors_total{application="pulse"}' | Should -Be 10
        Get-Sample 'histogram_quantile(0.5,vmproxy_request_duration_seconds_bucket{application="pulse"})' |
            Should -BeGreaterThan 0
        Invoke-TestNode 2 "$curl 127.0.0.1:9477/metrics | promtool check metrics" | Should -BeNullOrEmpty
    }

    It 'ships alert rules that pass promtool and use only metrics that exist' {
        $rules = Get-BuiltFile 'module/VersionManager/monitoring/alerts.yml'
        "$(promtool check rules $rules)", "$(promtool test rules $PSScriptRoot/health/alerts.test.yml)" | Should -Match SUCCESS

        $page = Invoke-TestNode 2 "$curl 127.0.0.1:9477/metrics"
        foreach ($name in [regex]::Matches((Get-Content $rules), 'vmproxy_\w+').Value) { $page | Should -Match "\b$name\b" }
    }

    It 'rejects a bad address, and turns the listener off' {
        { Install-VmNode $node -MetricsListen 9477 } | Should -Throw -ErrorId 'AddressInvalid,*'

        $null = Install-VmNode $node -MetricsListen off

        { Invoke-TestNode 2 "$curl 127.0.0.1:9477/metrics" } | Should -Throw '*curl: (7)*'
        Invoke-TestNode 2 "cat $configuration" | Should -Not -Match metricsListen
        (Wait-Health { $_.Health -eq 'Healthy' }).Restarts | Should -Be 1
    }
}
