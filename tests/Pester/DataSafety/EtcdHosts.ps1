# Nodes on which Debian's etcd runs as a service of the host, and its clients.

Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
Import-TestedModule
$script:Quiet = @{ Force = $true; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue'; InformationAction = 'Ignore' }
$script:Loads = 0

function Start-EtcdHost([int] $Count, [switch] $NoSystemd) {
    $script:Machines = @(New-VmTestbed -Name "etcdh-$PID" -Nodes $Count -Systemd:(-not $NoSystemd) -Temporary)
    $script:Nodes = @($script:Machines | Connect-VmNode)
    $null = $script:Nodes | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
}

function Stop-EtcdHost {
    $script:Nodes | Disconnect-VmNode
    Remove-VmTestbed -Name "etcdh-$PID"
}

function Invoke-Host([int[]] $Index, [string] $Command) {
    foreach ($machine in $script:Machines[$Index]) { Invoke-VmTestbedCommand $machine $Command }
}

function Set-HostFile([int] $Index, [string] $Path, [string[]] $Line) {
    Set-Content "$($script:Machines[$Index].Folder)/tmp/file" $Line
    $null = Invoke-Host $Index "install -D -m 644 /tmp/file $Path"
}

# Configures a member on each node as etcd's clustering guide does, with one variable and one flag that are not defaults.
function Start-HostCluster {
    $all = 0..($script:Machines.Count - 1)
    $cluster = $all.ForEach({ "infra$_=http://$($script:Machines[$_].Address):2380" }) -join ','
    foreach ($index in $all) {
        $url = "http://$($script:Machines[$index].Address)"
        Set-HostFile $index /etc/default/etcd @(
            "ETCD_NAME=infra$index", "ETCD_INITIAL_CLUSTER=$cluster", "ETCD_INITIAL_ADVERTISE_PEER_URLS=${url}:2380"
            "ETCD_LISTEN_PEER_URLS=${url}:2380", "ETCD_LISTEN_CLIENT_URLS=${url}:2379,http://127.0.0.1:2379"
            "ETCD_ADVERTISE_CLIENT_URLS=${url}:2379", "ETCD_QUOTA_BACKEND_BYTES=$(100000000 + $index)"
            'DAEMON_ARGS=--max-txn-ops 2'
        )
    }
    $null = Invoke-Host $all 'systemctl enable --quiet etcd && systemctl start --no-block etcd'
    $null = Invoke-Host $all 'systemctl start etcd'
}

function Invoke-Etcdctl([int] $Index, [string] $Arguments) {
    Invoke-Host $Index "etcdctl --dial-timeout 60s --command-timeout 60s $Arguments"
}

# Checks the variable and the flag of Start-HostCluster by their effects.
function Assert-Option([int] $Index, [string] $Login) {
    $quota, $txn = Invoke-Host $Index ('curl -s 127.0.0.1:2379/metrics | sed -n "s/^etcd_server_quota_backend_bytes //p"; ' +
        "printf '\nget a\nget b\nget c\n\n\n' | etcdctl --dial-timeout 60s --command-timeout 60s $Login txn 2>&1 || :")
    [double]$quota | Should -Be (100000000 + $Index)
    "$txn" | Should -BeLike '*too many operations*'
}

# Checks each member's options and name, and the key "leased" with its lease.
function Assert-Cluster([string] $Lease) {
    $members = "$(Invoke-Etcdctl 0 'member list')"
    foreach ($index in 0..($script:Machines.Count - 1)) {
        $address = $script:Machines[$index].Address
        Assert-Option $index
        timeout 60 etcdctl --endpoints "${address}:2379" lease timetolive --keys $Lease | Should -BeLike '*TTL(3600s)*leased*'
        $members | Should -BeLike "*infra$index, http://${address}:2380, *"
    }
}

function New-LeasedKey {
    $lease = (Invoke-Etcdctl 0 'lease grant 3600').Split()[1]
    $null = Invoke-Etcdctl 0 "put --lease $lease leased yes"
    $lease
}

# Runs an action while a client of each member writes, one key per connection. No connection may be refused, and each member must
# have every acknowledged key afterwards.
function Invoke-UnderLoad([scriptblock] $Action) {
    $prefix = 'load{0:d4}' -f ++$script:Loads
    $arguments = [string[]]("$PSScriptRoot/etcd_writers.py", $prefix + $script:Machines.ForEach('Address'))
    $start = [Diagnostics.ProcessStartInfo]::new('/usr/bin/python3', $arguments)
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
    $writers = [Diagnostics.Process]::Start($start)
    try {
        $writers.StandardOutput.ReadLine() | Should -Be writing
        $null = & $Action
    }
    finally {
        $writers.StandardInput.Close()
        $lines = $writers.StandardOutput.ReadToEnd().Trim() -split "`n"
    }
    $acknowledged = $lines -match ' 200$' -replace ' .*'
    $failed = $lines -notmatch ' 200$' -join ', '
    Write-Information "$($acknowledged.Count) writes were acknowledged. Failed: $failed" -InformationAction Continue
    $lines -match ' cannot connect' | Should -BeNullOrEmpty
    $acknowledged | Should -Not -BeNullOrEmpty
    foreach ($machine in $script:Machines) {
        $range = @{ key = $prefix; range_end = "$prefix////"; keys_only = $true } | ConvertTo-Json
        $stored = (Invoke-RestMethod "http://$($machine.Address):2379/v3beta/kv/range" -Method Post -Body $range -NoProxy).kvs.key
        [Linq.Enumerable]::Except([string[]]$acknowledged, [string[]]$stored) | Should -BeNullOrEmpty
    }
}

function Import-Etcd([int[]] $Index, [hashtable] $With = @{ Unit = 'etcd' }) {
    Import-AppVersion kv -Recipe etcd -Node $script:Nodes[$Index] -Path "$TestDrive/kv" @With @script:Quiet
}

# Publishes a copy of the imported release as version 9.0, which is etcd 3.3 if micromamba is installed.
function Publish-Next([int[]] $Index, [string[]] $Port = ('tcp/2379', 'tcp/2380')) {
    if (-not (Test-Path "$TestDrive/next")) { Copy-Item "$TestDrive/kv" "$TestDrive/next" -Recurse }
    # A testbed's data folder is a file system of its own, and an export only renames.
    $null = Invoke-Host $Index 'mkdir -p /var/lib/disk'
    $null = Set-AppFolder kv Disk /var/lib/disk -Node $script:Nodes[$Index] -ErrorAction Stop 3>$null
    $null = New-AppRelease "$TestDrive/next" kv 9.0 -Recipe etcd -User etcd -Port $Port -Force -MigrationStart Manual `
        -Environment @{ ETCD_BIN = Get-ProgramFolder etcd 1.0 } | Publish-AppVersion -Node $script:Nodes[$Index]
    $null = Wait-AppUpgrade kv 9.0 -Node $script:Nodes[$Index] -TimeoutSeconds 180 -ErrorAction Stop 6>$null
}

function Switch-Etcd([version] $Version) {
    $null = Switch-AppVersion kv $Version -Node $script:Nodes[0] -MaxPause 0:01:30 @script:Quiet
}
