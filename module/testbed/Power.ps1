# A node's power: on, off without warning, and an orderly reboot.

# Starts a node on the testbed's switch. A node that was switched off finds its disk as the power cut left it.
function Start-TestbedNode {
    param([string] $Testbed, [string] $Node, [string] $Address)
    $folder = Get-TestbedFolder $Testbed
    $nodeFolder = Join-Path $folder $Node
    if (-not (Test-Path (Join-Path $nodeFolder 'ssh'))) {
        $null = New-Item -ItemType Directory -Path (Join-Path $nodeFolder 'ssh') -Force
        Invoke-Tool ssh-keygen -q -t ed25519 -N '' -C "$Testbed-$Node" -f (Join-Path $nodeFolder 'ssh/ssh_host_ed25519_key')
        Invoke-Tool cp (Join-Path $folder 'id_ed25519.pub') (Join-Path $nodeFolder 'ssh/authorized_keys')
        # The project's data safety tests set this. Install-VmNode then has nothing to upload, which saves seconds per node.
        $programs = $env:VM_TESTBED_PROGRAMS
        if ($programs) {
            $files = "$programs/vmproxy", "$programs/vmgateway", (New-Item "$nodeFolder/usr/local/bin" -ItemType Directory -Force)
            # Install-VmNode replaces a program, and never writes into it.
            ln @files 2>$null
            if ($LASTEXITCODE -ne 0) { Invoke-Tool install @files }
        }
        # systemd removes a unit's RuntimeDirectory only from memory.
        if (Test-Path (Join-Path $folder systemd)) {
            Invoke-Tool mount -t tmpfs -o 'X-mount.mkdir,mode=755' tmpfs "$nodeFolder/run"
        }
    }
    Mount-TestbedDisk -Testbed $Testbed -Node $Node
    $namespace = "vmt-$Testbed-$Node"
    $switch = "vmt-$Testbed-switch"
    if ($env:VM_TESTBED_QUICK) { New-SmallNamespace -Name $namespace -Parent $switch }
    else { Invoke-Tool ip netns add $namespace }
    # The address is the same after a power cut, because peers still know it.
    $hardware = '02:56:{0:x2}:{1:x2}:{2:x2}:{3:x2}' -f @($Address -split '\.' | ForEach-Object { [int]$_ })
    Invoke-Tool ip link add eth0 address $hardware netns $namespace type veth peer name $Node netns $switch
    Invoke-Tool ip -n $switch link set $Node master (Get-TestbedBridge $Testbed $Node) up
    Invoke-Tool ip -n $namespace link set lo up
    Invoke-Tool ip -n $namespace address add "$Address/24" dev eth0
    Invoke-Tool ip -n $namespace link set eth0 up
    if (Test-Path "$nodeFolder.route") { Invoke-Tool ip -n $namespace route add @(Get-Content "$nodeFolder.route") }
    if (Test-Path (Join-Path $folder "$Node.link")) { Start-TestbedLink -Testbed $Testbed -Node $Node }
    # A node outlives this script, and holds none of its streams open. Files from a package are not executable.
    $start = 'exec /bin/sh "$0" "$@" </dev/null >"$1/init.log" 2>&1'
    Invoke-Tool setsid --fork sh -c $start (Join-Path $PSScriptRoot 'enter-node.sh') $nodeFolder $Testbed $Node $Address
}

# That sshd listens is not enough: this machine's last ARP request to the dead node fails every connection until it times out.
function Test-TestbedSsh {
    param([string] $NodeFolder)
    if (-not (Test-Path (Join-Path $NodeFolder 'run/sshd.pid'))) { return $false }
    $address = @(Get-Content (Join-Path $NodeFolder 'ssh/sshd_config')) -match '^ListenAddress ' -replace '^\S+ '
    $client = [Net.Sockets.TcpClient]::new()
    $client.ReceiveTimeout = 5000
    # The first byte of sshd's greeting.
    try { $client.ConnectAsync("$address", 22).Wait([timespan]::FromSeconds(5)) -and $client.GetStream().ReadByte() -ge 0 }
    catch [AggregateException], [IO.IOException] { $false }
    finally { $client.Dispose() }
}

# Waits until a node can be reached by SSH. Its other units may still be starting: one may wait for a node that boots later.
function Wait-TestbedNode {
    param([string] $Testbed, [string] $Node, [datetime] $Deadline)
    $nodeFolder = Join-Path (Get-TestbedFolder $Testbed) $Node
    while (-not (Test-TestbedSsh $nodeFolder)) {
        if ((Get-Date) -gt $Deadline) {
            $log = & cat (Join-Path $nodeFolder 'init.log') (Join-Path $nodeFolder 'run/sshd.log') 2>$null
            throw "$Node of testbed '$Testbed' did not come up in time. $($log -join ' ')"
        }
        Start-Sleep -Milliseconds 20
    }
}

function Get-TestbedNodeGroup {
    param([string] $Testbed, [string] $Node)
    Get-TestbedGroup $Testbed | ForEach-Object { Join-Path $_ $Node } | Where-Object { Test-Path $_ }
}

# Cuts a node's power: the node falls silent, its processes and guests are killed, and its memory is lost. With an ext4
# disk, that includes the unflushed writes to its data folder.
function Stop-TestbedNode {
    param([string] $Testbed, [string] $Node, [int] $TimeoutSeconds = 30)
    Invoke-Tool ip -n "vmt-$Testbed-switch" link set $Node down
    Close-SharedSsh -Testbed $Testbed -Node $Node
    # After the link, so that no client sees the disk's errors. Before the kills, so that no process can record another's death.
    Stop-TestbedDisk -Testbed $Testbed -Node $Node
    Stop-TestbedLink -Testbed $Testbed -Node $Node
    $groups = @(Get-TestbedNodeGroup $Testbed $Node)
    Stop-TestbedProcess -Groups $groups -Name "$Node of testbed '$Testbed'" -Deadline (Get-Date).AddSeconds($TimeoutSeconds)
    # Memory includes the kernel's rules, links and routes, and /run.
    Invoke-Tool ip -n "vmt-$Testbed-switch" link delete $Node
    Invoke-Tool ip netns delete "vmt-$Testbed-$Node"
    foreach ($group in $groups) { $null = Invoke-Tool find $group -depth -type d -delete }
    Invoke-Tool find (Join-Path (Get-TestbedFolder $Testbed) "$Node/run") -mindepth 1 -delete
}

# Reboots a node that has systemd: its units stop in order, and its disk is flushed. Returns when it can be reached by SSH again.
function Restart-TestbedNode {
    param([string] $Testbed, [string] $Node, [int] $TimeoutSeconds = 120)
    $folder = Get-TestbedFolder $Testbed
    if (-not (Test-Path (Join-Path $folder systemd))) {
        throw (New-TestbedError SystemdRequired InvalidOperation $Testbed 'Only a testbed made with -Systemd reboots in order.')
    }
    $at = Get-Content (Join-Path $folder testbed.json) -Raw | ConvertFrom-Json | Where-Object Name -EQ "$Testbed-$Node"
    $null = Invoke-VmTestbedCommand $at "timeout $TimeoutSeconds systemctl start --job-mode=replace-irreversibly shutdown.target"
    # While the link is up, so that clients see their connections close.
    Stop-TestbedProcess -Groups @(Get-TestbedNodeGroup $Testbed $Node) -Name $at.Name -Deadline (Get-Date).AddSeconds(30)
    $disk = Get-TestbedDisk $Testbed $Node
    if (Test-Path $disk.Image) { Invoke-Tool sync --file-system $disk.Folder }
    Stop-TestbedNode -Testbed $Testbed -Node $Node
    Start-TestbedNode -Testbed $Testbed -Node $Node -Address $at.Address
    Wait-TestbedNode -Testbed $Testbed -Node $Node -Deadline (Get-Date).AddSeconds($TimeoutSeconds)
}
