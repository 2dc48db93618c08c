# Slow and lossy links, as between sites. A program holds each node's packets, since not every kernel can.

# Gives a node's link a delay each way, a rate, and a loss. Called again, it changes them while packets are under way.
function Set-TestbedLink {
    param(
        [Parameter(Mandatory)] [string] $Testbed,
        [Parameter(Mandatory)] [string] $Node,
        [double] $DelayMilliseconds = 0,
        # 0 for no limit.
        [double] $MegabitsPerSecond = 0,
        [ValidateRange(0, 100)] [double] $LossPercent = 0
    )
    $link = Get-TestbedLink $Testbed $Node
    Set-Content -Path $link.Settings -Value (
        '{0:0} {1:0} {2:0}' -f (1000 * $DelayMilliseconds), (1e6 * $MegabitsPerSecond), (10000 * $LossPercent)
    )
    if ($link.Process) { Invoke-Tool kill -HUP $link.Process }
    else {
        Stop-TestbedLink -Testbed $Testbed -Node $Node
        Start-TestbedLink -Testbed $Testbed -Node $Node
    }
}

# What there is of a node's slow link: its files, and its process where that runs.
function Get-TestbedLink {
    param([string] $Testbed, [string] $Node)
    $folder = Get-TestbedFolder $Testbed
    $program = Join-Path $folder 'link'
    $id = Get-Content -Path (Join-Path $folder "$Node.link.pid") -ErrorAction Ignore
    [pscustomobject]@{
        Settings = Join-Path $folder "$Node.link"
        IdFile   = Join-Path $folder "$Node.link.pid"
        Program  = $program
        # The number may be another process's by now.
        Process  = if ($id -and (& readlink "/proc/$id/exe") -eq $program) { $id }
    }
}

# The C compiler for link.c: clang, or else the system's default.
function Get-LinkCompiler {
    (Test-Program clang) ? 'clang' : 'cc'
}

# Puts the program between the node's port and the switch.
function Start-TestbedLink {
    param([string] $Testbed, [string] $Node)
    $link = Get-TestbedLink $Testbed $Node
    if (-not (Test-Path $link.Program)) { Invoke-Tool (Get-LinkCompiler) -O2 -o $link.Program (Join-Path $PSScriptRoot 'link.c') }
    $switch = "vmt-$Testbed-switch"
    Invoke-Tool ip -n $switch link add "slow-$Node" type veth peer name "far-$Node"
    Invoke-Tool ip -n $switch link set $Node nomaster
    Invoke-Tool ip -n $switch link set "far-$Node" master (Get-TestbedBridge $Testbed $Node) up
    Invoke-Tool ip -n $switch link set "slow-$Node" up
    # On a real link, a packet that is lost is one segment.
    foreach ($one in Get-NodeBehind $Testbed $Node) { Invoke-Tool ip -n "vmt-$Testbed-$one" link set eth0 gso_max_segs 1 }
    $start = 'echo $$ >"$1"; shift; exec "$@" </dev/null >"$4.log" 2>&1'
    Invoke-Tool ip netns exec $switch setsid --fork sh -c $start sh $link.IdFile $link.Program $Node "slow-$Node" $link.Settings
}

# Gives a node's link its usual speed back.
function Reset-TestbedLink {
    param([Parameter(Mandatory)] [string] $Testbed, [Parameter(Mandatory)] [string] $Node)
    Stop-TestbedLink -Testbed $Testbed -Node $Node
    Remove-Item (Get-TestbedLink $Testbed $Node).Settings -ErrorAction Ignore
    Invoke-Tool ip -n "vmt-$Testbed-switch" link set $Node master (Get-TestbedBridge $Testbed $Node)
    foreach ($one in Get-NodeBehind $Testbed $Node) { Invoke-Tool ip -n "vmt-$Testbed-$one" link set eth0 gso_max_segs 65535 }
}

# Ends the program; the node has no link then.
function Stop-TestbedLink {
    param([string] $Testbed, [string] $Node)
    $link = Get-TestbedLink $Testbed $Node
    if ($link.Process) { Invoke-Tool kill -KILL $link.Process }
    # It is there also when the program has ended by itself.
    $null = & ip -n "vmt-$Testbed-switch" link delete "slow-$Node" 2>&1
}
