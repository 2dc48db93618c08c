# Rollouts of BusyBox's web server on real daemons. The tests build on each other.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes = $fleet.Nodes
    $quick = @{ Node = $nodes; ObserveSec = 0; MinimumSample = 0 }

    function New-Site([string] $Version, [string] $Command = 'exec busybox httpd -f -p 7621') {
        $files = @{ 'run.sh' = "#!/bin/sh`n$Command`n"; 'index.html' = $Version }
        $files['cgi-bin/slow.sh'] = "#!/bin/sh`nprintf 'Content-Type: text/plain\r\n\r\n'`nhead -c 1`necho $Version`n"
        $with = @{ Start = 'run.sh'; Strategy = 'Single'; Gateway = @{ listen = 'tcp/7620'; upstream = 7621 } }
        New-TestRelease staged-site $Version $files $with
    }

    # The version that responds on each node.
    function Get-Served([string] $Header = 'Accept: */*') {
        $fleet.Hosts | ForEach-Object { curl -fsS --noproxy '*' -m 20 -H $Header "http://$($_.Address):7620/" }
    }
}

AfterAll {
    Get-AppRollout staged-site -Node $nodes | Where-Object State -NE Completed | Stop-AppRollout -Node $nodes -Force
    Get-AppVersion staged-site -Node $nodes | Where-Object State -NE Obsolete |
        Stop-AppVersion -Force -Accept Access, Loss, WrongResult -DrainSec 0
}

Describe 'Invoke-AppUpgrade' -Tag Integration {
    It 'stops a first deployment that fails, and deploys it when run again' {
        $release = New-Site '1.0'
        { Invoke-AppUpgrade $release @quick -Gate { $false } } | Should -Throw -ErrorId 'RolloutFailed,*'
        Get-VmGuest staged-site -Node $nodes | Should -BeNullOrEmpty

        $first = $nodes | Invoke-AppUpgrade $release -ObserveSec 0

        Get-Served | Should -Be '1.0', '1.0', '1.0'
        ($nodes | Invoke-AppUpgrade $release).Id | Should -Be $first.Id
    }

    It 'rolls back a release that does not start, before it leaves the canary' {
        { Invoke-AppUpgrade (New-Site '2.0' 'exit 3') @quick } | Should -Throw "*canary $($nodes[0]) failed*"

        (Get-AppRollout staged-site -Node $nodes).Nodes.Stage | Should -Be Promoted, Waiting, Waiting
        Get-Served | Should -Be '1.0', '1.0', '1.0'
    }

    It 'pauses a canary without requests, which only the header reaches' {
        $canary = @{ Canary = $nodes[1]; CanaryHeader = 'X-Try: new'; ObserveSec = 0; SampleTimeoutSec = 1 }
        { $nodes | Invoke-AppUpgrade (New-Site '2.0') @canary } | Should -Throw -ErrorId 'RolloutPaused,*'

        Get-Served | Should -Be '1.0', '1.0', '1.0'
        Get-Served 'X-Try: new' | Should -Be '1.0', '2.0', '1.0'
        { Invoke-AppUpgrade (New-Site '3.0') @quick } | Should -Throw '*rollout of 2.0*still open*'
    }

    It 'is rolled back by Stop-AppRollout' {
        ($nodes | Stop-AppRollout staged-site -Force).State | Should -Be RolledBack

        Get-Served 'X-Try: new' | Should -Be '1.0', '1.0', '1.0'
    }

    It 'accepts a changed release of a version that was rolled back, but not of one that runs' {
        { Invoke-AppUpgrade (New-Site '2.0' 'exit 4') @quick } | Should -Throw '*canary*status 4*'
        { Invoke-AppUpgrade (New-Site '1.0' 'exit 4') @quick -WhatIf } | Should -Throw '*different release of 1.0*'
    }

    It 'survives a daemon restart and lost connections, and retires the old version' {
        $seen = [Collections.Generic.List[string]]::new()
        $gate = {
            $seen.Add("$($_.Phase) $(Get-Served)")
            if ($_.Phase -eq 'Canary') {
                $null = Install-VmNode $_.Node -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -Force
                $null = $fleet.Hosts | Connect-VmNode -Force
            }
        }

        (Invoke-AppUpgrade (New-Site '2.0') @quick -Wave 1 -Gate $gate -Retire).State | Should -Be Completed

        $seen | Should -Be 'Canary 2.0 1.0 1.0', 'Wave 2.0 2.0 1.0', 'Wave 2.0 2.0 2.0'
        (Get-AppVersion staged-site 1.0 -Node $nodes).State | Should -Be Obsolete, Obsolete, Obsolete
    }
}

Describe 'Invoke-FleetUpgrade.ps1' -Tag Integration {
    BeforeAll {
        $rows = $fleet.Hosts | Select-Object Name, Address, UserName, KeyFile, KnownHostsPath, Tag, Port
        $rows[2].Tag = 'early'
        $rows | Export-Csv "$TestDrive/hosts.csv"
        $job = @{ Inventory = "$TestDrive/hosts.csv"; Path = New-Site '3.0'; Wave = 'early,2'; ObserveSec = 0; MinimumSample = 0 }
        $script = Get-RepositoryScript Invoke-FleetUpgrade.ps1
    }

    It 'exits with 2 and writes a report when a Pester gate fails' {
        $gate = "$TestDrive/Smoke.Tests.ps1"
        Set-Content $gate 'param($Step) Describe smoke { It runs { $Step.Phase | Should -Be Canary } }'

        $null = & (Join-Path $PSHOME pwsh) -NoProfile -File $script @job -GatePath $gate -ReportPath "$TestDrive/bad.html" 2>&1

        $LASTEXITCODE | Should -Be 2
        (Get-AppRollout staged-site -Node $nodes).Step | Should -Be 3
        Get-Content "$TestDrive/bad.html" -Raw | Should -BeLike '*1 of 1 Pester tests failed*'
    }

    AfterAll { Disconnect-VmNode staged-down -ErrorAction Ignore }

    It 'counts a host that is down against the budget, and orders waves by tag' {
        $down = $rows[0].PSObject.Copy()
        $down.Name, $down.Port = 'staged-down', 1
        $down | Export-Csv $job.Inventory -Append

        "$(& $script @job 2>&1)" | Should -BeLike '*unreachable: 1 of 4*'
        $LASTEXITCODE | Should -Be 1

        $rollout = & $script @job -FailureBudget 1 2>$null -ReportPath "$TestDrive/good.html"

        $LASTEXITCODE | Should -Be 0
        $rollout.Steps[1] | Should -BeLike "Canary*$($nodes[2])*"
        Get-Served | Should -Be '3.0', '3.0', '3.0'
        "$TestDrive/good.html" | Should -Exist
    }
}

Describe 'An upload in flight during a rollout' -Tag Integration {
    BeforeEach {
        $client = [Net.Sockets.TcpClient]::new("$($fleet.Hosts[0].Address)", 7620)
        $client.ReceiveTimeout = 60000
        $head = "POST /cgi-bin/slow.sh HTTP/1.0`r`nHost: a`r`nContent-Length: 1`r`n`r`n"
        $null = $client.Client.Send([Text.Encoding]::ASCII.GetBytes($head))
    }

    AfterEach { $client.Dispose() }

    It 'finishes after more than the 10 s that connections get' {
        # The body follows 13 s after the last gate.
        $jobs = [Collections.Generic.List[object]]::new()
        $send = { Start-Sleep 13; $args[0].Send([byte[]] 33) }
        $gate = { if ($_.Phase -eq 'Wave') { $jobs.Add((Start-ThreadJob $send -ArgumentList $client.Client)) } }

        $rollout = Invoke-AppUpgrade (New-Site '4.0') @quick -Keep 2 -Wave 2 -Gate $gate

        $jobs | Receive-Job -Wait -AutoRemoveJob | Should -Be 1
        [IO.StreamReader]::new($client.GetStream()).ReadToEnd() | Should -BeLike 'HTTP/1.1 200*!3.0*'
        $rollout.Steps[-1] | Should -BeLike '*300 s for gateway requests*'
        $rollout.CutRequests | Should -Be 0
    }

    It 'is cut off and counted with -DrainSec' {
        $rollout = Invoke-AppUpgrade (New-Site '5.0') @quick -Keep 2 -DrainSec 0 -WarningVariable warnings 3>$null

        $rollout.CutRequests | Should -Be 1
        "$warnings" | Should -BeLike '*4.0 cut off 1 request*'
    }
}
