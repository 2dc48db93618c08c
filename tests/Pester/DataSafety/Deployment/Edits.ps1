# Edits to the deploy.psd1 of a Node.js application, under clients. VersionManager.Fleet.Tests/Deployments has more cases.

BeforeDiscovery {
    $first = [int]($env:VM_SEED ?? 1)
    $seeds = $first..($first + [int]($env:VM_SEED_COUNT ?? 1) - 1)
}

BeforeAll {
    $n1, $n2, $n3 = $addresses = @($machines | ForEach-Object Address)
    $folder = (New-Item -ItemType Directory "$TestDrive/shop").FullName
    Copy-Item "$PSScriptRoot/server.js" $folder
    $null = New-AppDeployment $folder $n1 -Start /usr/bin/node, server.js -Port 3000 -KeyFolder "$TestDrive/keys" 6>$null
    $hook = "MigrateHook = '/bin/sh', '-c', 'echo no column `$APP_MODE; [ x`$APP_MODE != xprice ]'"
    $generated = (Get-Content "$folder/deploy.psd1") -replace '# HealthHook.*', $hook
    $file = @{ Hosts = $n1, $n2; Settings = @{ APP_ZONE = 'west' }; Proxy = $null; Major = 1 }
    $env:VM_SECRET_APP_TOKEN = 'first-secret'
    $start = [Diagnostics.ProcessStartInfo]::new('/usr/bin/node', [string[]]"$PSScriptRoot/clients.js")
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
    $clients = [Diagnostics.Process]::Start($start)

    # Moves the clients, as a load balancer would, and returns the kinds of responses that they have had.
    function Move-Client([string[]] $To = $file.Hosts) {
        $clients.StandardInput.WriteLine("$To")
        ($clients.StandardOutput.ReadLine() | ConvertFrom-Json -AsHashtable).Keys
    }

    # Writes the file, and returns the command's arguments. Latency is not judged, because other suites share the machine.
    function Save-File {
        $login = "UserName = 'root'; KeyFile = '$($machines[0].KeyFile)'; KnownHostsPath = '$($machines[0].KnownHostsPath)'"
        $settings = $file.Settings.GetEnumerator().ForEach{ "$($_.Key) = '$($_.Value)'" } -join '; '
        $gateway = $file.Proxy ? "Gateway = @{ TrustedProxy = '$($file.Proxy)' }" : ''
        $generated -replace "HostName = '.*'", "HostName = '$($file.Hosts -join "', '")'; $login" -replace
            'Settings +=.*', "Settings = @{ $settings }; $gateway" -replace 'Secrets +=.*', "Secrets = 'APP_TOKEN'" |
            Set-Content "$folder/deploy.psd1"
        @{ Path = $folder; Version = "$($file.Major).0"; ObserveSec = 1; MinimumSample = 5; MaxLatencyRatio = 1e6 }
    }

    function Invoke-Deployment([hashtable] $With = @{}) {
        Get-VmNode 3>$null | Disconnect-VmNode
        Invoke-InSession { param($Arguments) Invoke-AppUpgrade @Arguments } -ArgumentList ((Save-File) + $With)
    }

    function Assert-Match {
        $variables = ($file.Settings + @{ APP_TOKEN = $env:VM_SECRET_APP_TOKEN }).GetEnumerator() |
            ForEach-Object { "$($_.Key)=$($_.Value)" }
        foreach ($address in $file.Hosts) {
            $page = Invoke-WebRequest "http://$address" -NoProxy
            "$($page.Headers['VM-Version']) $([Text.Encoding]::UTF8.GetString($page.Content))" |
                Should -Be "$($file.Major).0 shop $($variables | Sort-Object)"
            "$((Get-AppGateway shop -Node $address).TrustedProxy)" | Should -Be "$($file.Proxy)"
        }
        foreach ($machine in $machines | Where-Object Address -NotIn $file.Hosts) {
            Invoke-VmTestbedCommand $machine 'pgrep -x node; true' | Should -BeNullOrEmpty
        }
    }

    function Assert-Deployed([hashtable] $With = @{}) {
        $result = Invoke-Deployment $With
        $result.Errors | Should -BeNullOrEmpty
        "$($result.Output.State) $($result.Output.Nodes.Node | Sort-Object)" | Should -Be "Completed $($file.Hosts | Sort-Object)"
        Assert-Match
        "$((Invoke-Deployment ($With + @{ WhatIf = $true })).Lines)" | Should -BeLike '*Nothing was changed*'
        Move-Client | Where-Object { $_ -ne '200' } | Should -BeNullOrEmpty
    }
}

AfterAll {
    if ($clients) { $clients.Kill() }
    $env:VM_SECRET_APP_TOKEN = $null
}

Describe 'A deployment file' {
    It 'has a whole plan for hosts without the daemon, and installs it with both keys' {
        $plan = Invoke-Deployment @{ WhatIf = $true }

        "$($plan.Errors)$($plan.Lines)" | Should -BeLike "*Install the daemon on $n1, $n2*secret APP_TOKEN*Upload the release*"
        "$($plan.Lines)" | Should -Not -BeLike '*first-secret*'
        Assert-Deployed
        (Get-VmNode $n1, $n2).Where{ $_.RequiresSignature -and $_.FleetKeys } | Should -HaveCount 2
    }

    It 'stops at a migration that fails with the new settings' {
        $file.Major, $file.Settings.APP_MODE = 2, 'price'
        $result = Invoke-Deployment
        $file.Major = 1
        $file.Settings.Remove('APP_MODE')

        "$($result.Errors)" | Should -BeLike '*migration failed*no column price*'
        Assert-Match
    }

    It 'restores a setting that stops the program, without a failed request' {
        $file.Settings.APP_MODE = 'crash'
        $result = Invoke-Deployment
        $file.Settings.Remove('APP_MODE')

        "$($result.Errors)" | Should -BeLike "*Cannot find module 'left-out'*"
        Assert-Match
        Move-Client | Should -Be 200
    }

    It 'restores a setting that fails a gate' {
        $file.Settings.APP_MODE = 'deny'
        $result = Invoke-Deployment
        $file.Settings.Remove('APP_MODE')

        Move-Client | Should -Contain 401
        "$($result.Errors)" | Should -BeLike '*failed a gate*401*'
        Assert-Match
    }

    It 'restores the secret and the gateway on both nodes when a <Kind> fails on the second' -ForEach @(
        @{ Kind = 'restart'; Major = 1 }, @{ Kind = 'rollout'; Major = 2 }
    ) {
        $file.Major, $file.Proxy, $env:VM_SECRET_APP_TOKEN = $Major, '10.0.0.5', 'wrong-secret'
        $gate = { $_.Phase -eq 'Canary' }.Ast.GetScriptBlock()
        $result = Invoke-Deployment @{ UpdateSecret = 'APP_TOKEN'; Gate = $gate }
        $file.Major, $file.Proxy, $env:VM_SECRET_APP_TOKEN = 1, $null, 'first-secret'

        "$($result.Errors)" | Should -BeLike '*returned $false*'
        Assert-Match
        Move-Client | Should -Be 200
    }

    It 'rolls back a version whose pages are empty' {
        $file.Major, $file.Settings.APP_MODE = 2, 'empty'
        $result = Invoke-Deployment
        $file.Major = 1
        $file.Settings.Remove('APP_MODE')

        "$($result.Errors)" | Should -BeLike '*was rolled back*an empty body*'
        Assert-Match
    }

    It 'applies to the active version after a rollback, without -Version' {
        $null = Save-File

        $result = Invoke-InSession { Invoke-AppUpgrade $args[0] } -ArgumentList $folder

        "$($result.Errors)$($result.Output.Version) $($result.Warnings)" | Should -BeLike '1.0 *shop 2.0 was rolled back*'
        Assert-Match
    }

    It 'adds a host and removes a setting, while a slow request finishes' {
        $http = [Net.Http.HttpClient]::new([Net.Http.HttpClientHandler]@{ UseProxy = $false })
        $slow = $http.GetAsync("http://$n1/slow", 'ResponseHeadersRead').Result
        $file.Hosts, $file.Settings = ($n1, $n2, $n3), @{}

        Assert-Deployed

        $slow.Content.ReadAsStringAsync().GetAwaiter().GetResult() | Should -BeLike 'shop *APP_ZONE=west'
    }

    It 'drains a deleted host only after a confirmation' {
        $file.Hosts = $n2, $n3
        "$((Invoke-Deployment @{ Force = $true }).Errors)" | Should -BeLike "Nothing was changed: the file no longer lists $n1*"
        Move-Client | Should -Be 200

        Assert-Deployed @{ RemoveNode = $n1 }
    }

    It 'repairs a host that crashes with a setting of its own, and warns of uploads in /tmp' {
        Move-Client $n2 | Should -Be 200
        Set-AppSetting shop APP_MODE crash -Node $n3 3>$null
        $null = Invoke-VmTestbedCommand $machines[2] 'pkill -x node'
        Wait-Until { (Get-AppUpgrade shop -Node $n3).Reason -like '*left-out*' } -Because 'the program crashes at its start'
        $null = Invoke-VmGuest shop 1.0 -Node $n2 -Command sh, -c, 'echo photo >/tmp/upload'
        $file.Settings = @{ APP_MODE = 'good' }

        "$((Invoke-Deployment @{ WhatIf = $true }).Warnings)" | Should -BeLike "*${n2}: shop 1.0: It writes to /tmp*"
        Assert-Deployed
    }

    It 'is matched after the random edits and the interruption of seed <_>' -ForEach $seeds {
        $random = [Random]::new($_)
        $with = @{ RemoveNode = '*'; UpdateSecret = 'APP_TOKEN' }
        foreach ($isInterrupted in $true, $false) {
            $before = $file.Hosts
            $toggled = $addresses[$random.Next(3)]
            switch (0..4 | Where-Object { $random.Next(2) }) {
                0 { $file.Hosts = $toggled -in $before -and $before.Count -gt 1 ? @($before -ne $toggled) : $addresses }
                1 { $file.Settings = @{ "APP_$($random.Next(2))" = $random.Next() } }
                2 { $env:VM_SECRET_APP_TOKEN = "secret-$($random.Next())" }
                3 { $file.Proxy = ($null, '10.0.0.5', '10.0.0.6')[$random.Next(3)] }
                4 { $file.Major += 2 }
            }
            Move-Client @($before | Where-Object { $_ -in $file.Hosts }) | Where-Object { $_ -ne '200' } | Should -BeNullOrEmpty
            if ($isInterrupted) {
                $shell = [powershell]::Create().AddCommand('Import-Module').AddArgument((Get-BuiltFile 'module/VersionManager'))
                $null = $shell.Invoke()
                $shell.Commands.Clear()
                $running = $shell.AddCommand('Invoke-AppUpgrade').AddParameters((Save-File) + $with).BeginInvoke()
                $null = $running.AsyncWaitHandle.WaitOne($random.Next(500, 5000))
                $shell.Stop()
            }
            Assert-Deployed $with
        }
    }
}
