# Seeded deployments under clients: two operators, dead hosts, rotated secrets, rollbacks, and a migration that counts its runs
# in a "database" on a high port. Even seeds use Keep.

BeforeDiscovery {
    $first = [int]($env:VM_SEED ?? 1)
    $seeds = $first..($first + [int]($env:VM_SEED_COUNT ?? 2) - 1)
}

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule
    $programs = Get-RepositoryFile 'tests/Pester/DataSafety/Deployment'

    # Writes an operator's folder, and returns its path. Latency is not judged, because other suites share the machine.
    function Save-Folder([string] $Mode, [string] $Operator = 'ada') {
        $folder = (New-Item -ItemType Directory "$TestDrive/$Operator" -Force).FullName
        Copy-Item "$programs/server.js" $folder
        Set-Content "$folder/deploy.psd1" @"
@{
    Application = 'shop'; Install = @{}; Settings = @{ APP_MODE = '$Mode' }; Secrets = 'APP_TOKEN'
    Nodes = @{
        HostName = '$($site.Hosts -join "', '")'; UserName = 'root'
        KeyFile = '$($database.KeyFile)'; KnownHostsPath = '$($database.KnownHostsPath)'
    }
    Release = @{
        Start = '/usr/bin/node', 'server.js'; Strategy = 'Single'; Gateway = @{ listen = 'tcp/80'; upstream = 3000 }
        MigrateHook = '/bin/sh', '-c', 'echo "column `$APP_MODE"; [ `$APP_MODE != bad ] && curl -fsS $url/`$VM_VERSION'
        HealthHook = '/bin/sh', '-c', 'curl -fsS localhost:3000 && curl -fsS $url | grep -F " `$VM_VERSION"'
    }
    Rollout = @{ ObserveSec = 1; MaxLatencyRatio = 1e6; $($site.Keep) }
}
"@
        $folder
    }

    function Invoke-Deployment([string] $Mode, [hashtable] $With = @{}) {
        Get-VmNode 3>$null | Disconnect-VmNode
        $null = Invoke-AppUpgrade (Save-Folder $Mode) @With 3>$null 6>$null
    }

    function Get-NextVersion { "$((++$site.Major)).0" }

    function Move-Client([string[]] $To = $site.Hosts) {
        $clients.StandardInput.WriteLine("$To")
        ($clients.StandardOutput.ReadLine() | ConvertFrom-Json -AsHashtable).Keys |
            Where-Object { $_ -ne '200' } | Should -BeNullOrEmpty
    }

    function Assert-Served([string] $Version, [string] $Mode, [string[]] $At = $site.Hosts) {
        foreach ($address in $At) {
            $page = Invoke-WebRequest "http://$address" -NoProxy
            "$($page.Headers['VM-Version']) $([Text.Encoding]::UTF8.GetString($page.Content))" |
                Should -Be "$Version shop APP_MODE=$Mode APP_TOKEN=$env:VM_SECRET_APP_TOKEN"
        }
        $site.Version, $site.Mode = $Version, $Mode
        $runs = -split (curl -fsS --noproxy '*' $url)
        $runs | Should -Be ($runs | Select-Object -Unique)
        Move-Client $At
    }

    $events = @{
        'two operators'      = {
            $version = Get-NextVersion
            $shells = foreach ($name in 'ada', 'bob') {
                $command = "Import-Module '$((Get-Module VersionManager).ModuleBase)'
                    try { Invoke-AppUpgrade '$(Save-Folder $name $name)' $version -ObserveSec 8 *>`$null }
                    catch { if (`$_.FullyQualifiedErrorId -like 'RolloutLocked,*') { exit 3 }; throw }"
                [Diagnostics.Process]::Start((Join-Path $PSHOME pwsh), [string[]]('-NoProfile', '-Command', $command))
            }
            $shells.WaitForExit()
            $shells.ExitCode | Sort-Object | Should -Be 0, 3
            Assert-Served $version ($shells[0].ExitCode ? 'bob' : 'ada')
        }
        'a dead host'        = {
            $version, $before, $mode = (Get-NextVersion), $site.Version, $site.Mode
            Move-Client ($site.Hosts -ne $site.Hosts[1])
            Get-VmNode 3>$null | Disconnect-VmNode
            ip -n "vmt-$testbed-switch" link set n2 down
            try { Invoke-Deployment outage @{ Version = $version; FailureBudget = 1 } }
            finally { ip -n "vmt-$testbed-switch" link set n2 up }
            $nodes = Connect-VmNode "$TestDrive/ada"
            { Sync-AppVersion shop $version -Node $site.Hosts[1] -Source $site.Hosts[0] | Wait-AppUpgrade -ErrorAction Stop } |
                Should -Throw '*missed the deployment*'
            # Without the database, the health hook has failed there, and an older version may have the clients until it passes.
            Wait-Until { (Get-AppTraffic shop -Node $site.Hosts[1]).Active -eq $before } -Because 'the host has recovered'
            Assert-Served $before $mode $site.Hosts[1]

            Invoke-Deployment outage
            Assert-Served $version outage $nodes.IPAddress
        }
        'a rollback'         = {
            $version, $before, $mode = (Get-NextVersion), $site.Version, $site.Mode
            Invoke-Deployment withdrawn @{ Version = $version }
            $site.Hosts, $env:VM_SECRET_APP_TOKEN = $all[0..2].ForEach{ $_.Address }, 'rotated-secret'
            Invoke-Deployment withdrawn @{ UpdateSecret = 'APP_TOKEN' }
            Assert-Served $version withdrawn

            $null = Connect-VmNode "$TestDrive/ada" | Undo-AppUpgrade shop $version -Force
            Assert-Served $before $mode

            Invoke-Deployment edited
            Assert-Served $before edited
        }
        'a failed migration' = {
            $version = Get-NextVersion
            { Invoke-Deployment bad @{ Version = $version } } | Should -Throw '*migration failed*column bad*'
            Assert-Served $site.Version $site.Mode
            $null = Publish-AppVersion "$TestDrive/ada" -Node $site.Hosts[0] -NoStart 3>$null
            Invoke-VmGuest shop $version -Node $site.Hosts[0] printenv APP_MODE 3>$null | Should -Be bad
            { Invoke-Deployment gated @{ Version = $version; Gate = { $false } } } | Should -Throw '*returned $false*'

            Invoke-Deployment fixed @{ Version = $version; Release = @{ StartupTimeoutSec = 90 } }
            Assert-Served $version fixed
        }
    }
}

Describe 'Seed <Seed>' -Tag Long -ForEach $seeds.ForEach{ @{ Seed = $_ } } {
    BeforeAll {
        $testbed = "revision-$PID"
        $all = New-VmTestbed $testbed -Nodes 4 -Temporary
        $database = $all[3]
        $url = "http://$($database.Address):55432"
        $counter = 'runs = ""; http.createServer((q, r) => r.end(runs += q.url.replace(/\/(.+)|\//, " $1"))).listen(55432)'
        Invoke-VmTestbedCommand $database "setsid /usr/bin/node -e '$counter' >/dev/null 2>&1 </dev/null &"
        $site = @{ Hosts = $all[0].Address, $all[1].Address; Major = 0; Keep = $Seed % 2 ? '' : 'Keep = 2' }
        $start = [Diagnostics.ProcessStartInfo]::new('/usr/bin/node', [string[]]"$programs/clients.js")
        $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
        $clients = [Diagnostics.Process]::Start($start)
        $env:VM_SECRET_APP_TOKEN = 'first-secret'

        Invoke-Deployment first @{ Version = Get-NextVersion }
        Assert-Served '1.0' first
    }

    AfterAll {
        if ($clients) { $clients.Kill() }
        $env:VM_SECRET_APP_TOKEN = $null
        Get-VmNode 3>$null | Disconnect-VmNode
        Remove-VmTestbed $testbed
    }

    It 'serves one revision, and has migrated once, after <_>' -ForEach (
        'two operators', 'a dead host', 'a rollback', 'a failed migration' | Get-Random -SetSeed $Seed -Count 4
    ) {
        & $events[$_]
    }

    It 'starts no second migration beside a running one, and pauses when that is stopped' {
        $version, $folder = (Get-NextVersion), (Save-Folder $site.Mode)
        $hook = 'trap "exit 0" TERM; curl -fsS {0}/$VM_VERSION; sleep 300 & wait' -f $url
        $with = @{ Version = $version; Release = @{ MigrateHook = '/bin/sh', '-c', $hook } }
        $module, $runner = (Get-Module VersionManager).ModuleBase, $site.Hosts[0]
        $job = Start-Job {
            Import-Module $using:module
            Invoke-AppUpgrade $using:folder -Node $using:runner @using:with
        }
        try {
            Wait-Until { $version -in -split (curl -fsS --noproxy '*' $url) } -Because 'the hook runs' -TimeoutSeconds 120
            { Invoke-Deployment $site.Mode ($with + @{ Node = $site.Hosts[1]; Accept = 'RolloutLocked' }) } |
                Should -Throw "*still running on $runner*"
        }
        finally { $job | Remove-Job -Force }

        Stop-StateMigration shop -Node $runner -Force

        { Invoke-Deployment $site.Mode ($with + @{ Node = $runner }) } | Should -Throw '*is paused*interrupted it*status 0*'
        Assert-Served $site.Version $site.Mode
    }
}
