<#
.SYNOPSIS
    Runs a build of VersionManager on a testbed and copies the files that it stores, as fixtures for later builds.
.DESCRIPTION
    The application 'store' ends with 1.0 obsolete, 2.0 and 3.0 running, one completed write and one divergence. From 0.2.0 on,
    it also has settings and a repaired write, and 'journal' is a cluster with a rolled-out cutover, a crash and a shadow.
    From 0.3.0 on, 'journal' has a follow hook, 'cache' is an imported Redis with folders, and there is a deployment file.
    From 0.4.0 on, the cutover has a record of its verification. From 0.5.0 on, 'site' has a migration that ran once.
    Run it as root in a new pwsh. The private key in fleet.json belongs to the testbed, which is removed.
.EXAMPLE
    pwsh tests/StoredFiles/New-StoredFiles.ps1 -Build ./out -Name (git rev-parse --short=7 HEAD)
#>
[CmdletBinding()]
param(
    # The out folder of the build.
    [Parameter(Mandatory)] [string] $Build,
    # The folder to create beside this script.
    [Parameter(Mandatory)] [string] $Name
)

$ErrorActionPreference = 'Stop'
$scratch = [IO.Directory]::CreateTempSubdirectory('vm-stored-').FullName
$env:XDG_DATA_HOME = $scratch
Import-Module "$Build/module/VersionManager/VersionManager.psd1"
Import-Module "$PSScriptRoot/../../module/testbed/VersionManager.Testbed.psd1"
$target = (New-Item -ItemType Directory "$PSScriptRoot/$Name" -Force).FullName
$hosts = & "$PSScriptRoot/../../scripts/New-Testbed.ps1" -Name "stored-$Name" -Nodes 2
$hasCutovers = [bool](Get-Command Switch-AppVersion -ErrorAction Ignore)
$hasImports = [bool](Get-Command Import-AppVersion -ErrorAction Ignore)
$fanOut = (Get-Command New-AppRelease).Parameters['FanOut'] ? @{ FanOut = $true } : @{}

function Send-Write([string] $Query, [string[]] $Options = @()) {
    & curl -sS --noproxy '*' -m 30 -X POST @Options "http://$($hosts[0].Address):8080/cgi-bin/write?$Query"
}

function Add-Setting {
    $nodes | Set-AppGateway store -Journal -TrustedProxy 192.0.2.0/24
    $nodes | Set-AppSetting store REGION west
    foreach ($text in 'former-example', 'current-example') {
        $secret = [Net.NetworkCredential]::new('', $text).SecurePassword
        $nodes | Set-AppSetting store TOKEN -Secret $secret
    }
}

function New-JournalRelease([string] $Version) {
    $folder = New-Item "$scratch/journal-$Version" -ItemType Directory
    & install -m 755 "$PSScriptRoot/../Pester/DataSafety/Cutover/journal.sh" "$folder/run.sh"
    $hooks = @{}
    foreach ($hook in 'Check', 'Migrate', 'Reverse', 'Activate') { $hooks["${hook}Hook"] = 'run.sh', 'hook' }
    if ($hasImports) { $hooks.FollowHook = '/bin/echo', '{"ready":true,"lagBytes":4096,"message":"streaming"}' }
    $record = '{"method":"words","objects":1,"items":3,"bytes":12,"coverage":0.5,"notCompared":["cache: temporary"]}'
    $hooks.VerifyHook = '/bin/echo', "{`"verification`":$record}"
    New-AppRelease $folder journal $Version -Start run.sh, start -Port tcp/7410 -State /data -Environment @{ PORT = 7410 } `
        -Strategy Cutover -Clustered -Label "build $Version" @hooks @signing
}

function Add-Cutover {
    New-JournalRelease 1.0 | Publish-AppVersion -Node $nodes | Wait-AppUpgrade -TimeoutSec 90
    $nodes | Invoke-AppUpgrade (New-JournalRelease 2.0).Path -MinimumSample 0 -MaxPause 0:01:00 -Accept RolloutLocked @signing
    $crashed = (Get-VmGuest journal 2.0 -Node $nodes[0]).Pid
    Invoke-VmTestbedCommand $hosts[0] "kill -KILL $crashed"
    Wait-Until -Because 'the guest is restarted' -TimeoutSeconds 90 {
        Get-VmGuest journal 2.0 -Node $nodes[0] | Where-Object { $_.Pid -ne $crashed -and $_.State -eq 'Running' }
    }
    New-JournalRelease 3.0 | Publish-AppVersion -Node $nodes -Shadow
}

function Add-SchemaMigration {
    $folder = (New-Item "$scratch/site/index.html" -Value site -Force).DirectoryName
    $null = New-AppRelease $folder site 1.0 -Start /bin/busybox, httpd, '-f', '-p', 7420 -Port tcp/7420 -Strategy Single `
        -MigrateHook /bin/true -MigrationStart Once @signing
    $nodes | Invoke-AppUpgrade $folder -ObserveSec 1 -Accept RolloutLocked @signing
}

function Add-Import {
    $null = Invoke-VmTestbedCommand $hosts[0] 'mkdir /var/lib/disk /var/lib/uploads
        install -d -o redis -g redis /var/log/redis /run/redis
        echo unixsocket /run/redis/server.sock >>/etc/redis/redis.conf
        setpriv --reuid redis --regid redis --init-groups redis-server /etc/redis/redis.conf
        timeout 60 sh -c "until redis-cli PING; do sleep 0.1; done"'
    Import-AppVersion cache 1.0 -Recipe redis -Port 6379 -Node $nodes[0] -Path "$scratch/cache" -Force @signing
    Set-AppFolder cache Disk /var/lib/disk -Node $nodes[0]
    Set-AppFolder cache Shared /var/lib/uploads -GuestPath /uploads -ReadOnly -Node $nodes[0]
    Wait-Until { (Get-AppTraffic journal -Node $nodes[0]).RollbackReady } -Because 'the follow hook reports' -TimeoutSeconds 90
    $null = New-Item "$scratch/shop" -ItemType Directory
    # The file then names its keys by relative paths.
    Push-Location "$scratch/shop"
    New-AppDeployment . n1, n2 -Start run, --verbose -Port 3000 -KeyFolder keys | Copy-Item -Destination $target
    Pop-Location
}

try {
    $root = $hosts[0].Folder
    Set-Content "$root/etc/vmproxy/vmproxy.json" '{ "holdSeconds": 20, "unmanaged": "Allow", "offload": true }'
    $nodes = $hosts | Connect-VmNode
    $install, $signing = @{}, @{}
    if (Get-Command New-VmFleetKey -ErrorAction Ignore) {
        & ssh-keygen -q -t ed25519 -N '' -C publisher -f "$scratch/publisher"
        $signing = @{ SigningKey = "$scratch/publisher" }
        $install = @{
            FleetKey = (New-VmFleetKey "$scratch/fleet.pem").Path; Address = '10.77.0.0/16'
            AllowedSigner = "$scratch/publisher.pub"
        }
    }
    $nodes | Install-VmNode -DaemonPath "$Build/vmproxy/vmproxy" @install
    if ($hasCutovers) { Add-Setting }
    foreach ($version in '1.0', '2.0', '3.0') {
        $folder = "$scratch/$version"
        $handler = New-Item "$folder/cgi-bin/write" -Force -Value @"
#!/bin/sh
if [ "`$QUERY_STRING" = fail-$version ]; then status='500 Failed'; else status='200 OK'; fi
printf 'HTTP/1.0 %s\r\nContent-Type: text/plain\r\nContent-Length: 6\r\n\r\nstored' "`$status"
"@
        & chmod 755 $handler
        # The migration calls the second node, so that the first one has a peer.
        New-AppRelease -Path $folder -Application store -Version $version -Port tcp/7002 -State /var/lib/store `
            -Start /bin/busybox, httpd, '-f', '-p', 0.0.0.0:7002 -Environment @{ MODE = 'test' } -Memory 256M `
            -MigrateHook '/bin/busybox', 'wget', '-qO-', "http://$($hosts[1].Address):7002/cgi-bin/write" `
            -Gateway @{ listen = 'tcp/8080'; upstream = 7002 } @fanOut @signing
        foreach ($node in $nodes[1, 0]) {
            Publish-AppVersion -Path $folder -Node $node
            Wait-AppUpgrade -Node $node -Application store -Version $version -TimeoutSec 90
        }
        if ($hasCutovers -and $version -eq '1.0') { Send-Write repaired }
    }
    Stop-AppVersion -Node $nodes -Application store -Version '1.0' -DrainSec 0 -Confirm:$false
    foreach ($key in 'complete', 'fail-2.0') { Send-Write $key '-H', "Idempotency-Key: $key" }
    if ($hasCutovers) {
        Repair-AppWrite store 1.0 -Node $nodes[0] -Command /bin/true -Confirm:$false
        Add-Cutover
    }
    if ($hasImports) { Add-Import }
    if ('migration-once' -in (Get-VmNode)[0].Capabilities) { Add-SchemaMigration }
    Get-AppVersion -Node $nodes
    $data = "$root/var/lib/vmproxy"
    $files = Get-Item "$data/state/*.json", "$data/gateway/*/*.json*", "$data/releases/*/*/*" -Exclude *.new, tree
    if ($hasCutovers) { $files += Get-Item "$data/gateway/*/journal-*.log", "$data/events/*", "$data/repairs/*.jsonl" }
    foreach ($file in $files) {
        Copy-Item $file (New-Item (Join-Path $target ([IO.Path]::GetRelativePath($data, $file))) -Force)
    }
    Copy-Item "$root/etc/vmproxy/*" $target
    Remove-Module VersionManager
    Get-ChildItem $scratch -Recurse -Filter known-fleet.json | Copy-Item -Destination $target
    & ssh -i $hosts[0].KeyFile -o "UserKnownHostsFile=$($hosts[0].KnownHostsPath)" "root@$($hosts[0].Address)" `
        cat /run/vmproxy/guests/3/plan.json > "$target/plan.json"
}
finally {
    & "$PSScriptRoot/../../scripts/Remove-Testbed.ps1" -Name "stored-$Name"
    Remove-Item $scratch -Recurse -Force
}
