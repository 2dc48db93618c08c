# samples/AspNetCore, from its README and its unchanged deploy.psd1: ten deployments and a rollback, each from a new shell, behind
# round-robin HAProxy and under logged-in users.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    $root = Convert-Path (Join-Path $PSScriptRoot '../../..')
    $testbed = "aspnet-$PID"
    $hosts = & (Get-RepositoryScript 'New-Testbed.ps1') -Name $testbed -Nodes 3
    $nodes, $front = $hosts[0, 1], $hosts[2]
    $password = "$(New-Guid)"
    $null = Invoke-VmTestbedCommand $front @"
set -e
redis-server --daemonize yes --dir /run --save '' --requirepass $password
cat >/run/haproxy.cfg <<END
listen shop
    bind $($front.Address):80
    mode http
    balance roundrobin
    retries 0
    timeout connect 10s
    timeout client 60s
    timeout server 60s
    timeout check 10s
    option httpchk GET /healthz
    server n1 $($nodes[0].Address):80 check inter 500
    server n2 $($nodes[1].Address):80 check inter 500
END
"@

    # The C# is compiled once. Each version has different assets, which the SDK fingerprints.
    $source = "$TestDrive/source"
    Copy-Item "$root/samples/AspNetCore" $source -Recurse
    $versions = 1..10 | ForEach-Object { "$_.0" }
    function Publish-Shop([string] $Version) {
        foreach ($asset in Get-ChildItem "$root/samples/AspNetCore/wwwroot") {
            Set-Content "$source/wwwroot/$($asset.Name)" (Get-Content $asset -Raw), "/* $Version */"
        }
        $output = dotnet publish $source --nologo @(if ($Version -ne '1.0') { '--no-restore' })
        if ($LASTEXITCODE) { throw "$output" }
    }

    function Invoke-NewShell([string] $Command) {
        $module = Get-BuiltFile 'module/VersionManager/VersionManager.psd1'
        $script = "`$ErrorActionPreference = 'Stop'; Import-Module '$module'; $Command"
        $output = env "HOME=$TestDrive/home" (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -Command $script 2>&1
        if ($LASTEXITCODE) { throw "${Command}:`n$($output -join "`n")" }
        $output
    }

    function Measure-Node([pscustomobject] $Node, [string] $Version) {
        $disk, $processes, $application, $ours = Invoke-VmTestbedCommand $Node @'
du -skx /var/lib/vmproxy | cut -f1
pgrep -cx Shop
for names in Shop vmproxy,vmgateway; do ps -C $names -o rss= | awk '{ sum += $1 } END { print sum }'; done
'@
        [pscustomobject]@{
            Version = $Version; Node = $Node.Name; Processes = [int]$processes; DiskMB = $disk / 1KB
            ShopMB = $application / 1KB; ManagerMB = $ours / 1KB
        }
    }

    Publish-Shop '1.0'
    $guide = Start-TestGuide -Path "$source/README.md" -Hosts $nodes -Folder $TestDrive -Setup @"
Set-Location '$source'
function Read-Host { `$args[0] -like 'Redis*' ? '$($front.Address),password=$password' : '$password' }
function dotnet { 'Already published: this home folder has no NuGet settings.' }
"@
    $null = Invoke-GuideBlock $guide
    $null = Invoke-VmTestbedCommand $front '/usr/sbin/haproxy -D -f /run/haproxy.cfg'
    [string[]] $arguments = "$root/tests/Python/aspnet_users.py", "http://$($front.Address)", $password
    $start = [Diagnostics.ProcessStartInfo]::new('/usr/bin/python3', $arguments)
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
    $client = [Diagnostics.Process]::Start($start)
    $client.StandardOutput.ReadLine() | Should -Be ready

    $usage = foreach ($version in $versions | Select-Object -Skip 1) {
        Publish-Shop $version
        $time = Measure-Command { Invoke-NewShell "Invoke-AppUpgrade '$source' -Version $version" }
        Write-Information "Deployed $version in $([int]$time.TotalSeconds) s." -InformationAction Continue
        $nodes | ForEach-Object { Measure-Node $_ $version }
    }
    $repeated = Invoke-NewShell "Invoke-AppUpgrade '$source' -Version 10.0"
    $null = Invoke-NewShell "Connect-VmNode '$source' | Undo-AppUpgrade shop 10.0 -Force"

    function Get-Order([string] $User) {
        Invoke-VmTestbedCommand $front "REDISCLI_AUTH=$password redis-cli lrange shop:orders:$User 0 -1"
    }
    $ordered = (Get-Order user0).Count
    Wait-Until { (Get-Order user0).Count -gt $ordered + 10 } -Because 'users order after the rollback'
    $client.StandardInput.Close()
    $users = $client.StandardOutput.ReadToEnd() | ConvertFrom-Json
    ($usage | Format-Table), ($users | Format-Table Name, Requests, Assets, Orders) | Out-Host
}

AfterAll {
    if ($guide) { $guide.Process.Kill() }
    if ($client) { $client.Kill() }
    & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name $testbed
}

Describe 'The ASP.NET Core sample' -Tag Long {
    It 'fails no request, asset or login' {
        $users.Failures | Group-Object | ForEach-Object { "$($_.Count) x $($_.Name)" } | Should -BeNullOrEmpty
        $users | Should -HaveCount 4
        foreach ($user in $users) { $user.Versions | Sort-Object { [version]$_ } | Should -Be $versions }
    }

    It 'stores every order once' {
        foreach ($user in $users) { "$(Get-Order $user.Name)" | Should -Be "$(1..$user.Orders)" }
    }

    It 'changes nothing when a deployment is repeated' {
        "$repeated" | Should -BeLike '*Nothing was changed*'
    }

    It 'serves the kept version after the rollback' {
        foreach ($node in $nodes) { "$(curl -s --noproxy '*' "$($node.Address)/Login")" | Should -BeLike '*Version 9.0<*' }
    }

    It 'has installed the nodes with both keys' {
        Invoke-NewShell "(Connect-VmNode '$source').Where{ `$_.RequiresSignature -and `$_.FleetKeys }.Name" | Should -Be n1, n2
    }

    It 'keeps disk and memory level' {
        $usage.Processes | Sort-Object -Unique | Should -Be 1
        foreach ($node in $usage | Group-Object Node) {
            $early, $last = $node.Group | Where-Object Version -In '4.0', '10.0'
            $last.DiskMB | Should -BeLessThan ($early.DiskMB + 2)
            $last.ShopMB + $last.ManagerMB | Should -BeLessThan (1.2 * ($early.ShopMB + $early.ManagerMB))
        }
    }
}
