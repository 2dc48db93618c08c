# Measures the memory for connections that arrive during a pause.

function Measure-HeldConnection {
    param([pscustomobject] $Demo, [int] $Rounds, [int] $Connections)
    $hook = '[ "$VM_PHASE" != final ] || { touch /tmp/held; while [ -e /tmp/held ]; do sleep 0.1; done; }'
    Start-NoCopyFleet -Demo $Demo -Hook '/bin/sh', '-c', $hook
    foreach ($round in 1..$Rounds) {
        Measure-HeldSwitch -Demo $Demo -Version ($round % 2 ? '2.0' : '1.0') -Connections $Connections
    }
}

function Measure-HeldSwitch {
    param([pscustomobject] $Demo, [version] $Version, [int] $Connections)
    $node = $Demo.VmNodes[0]
    $clients = Start-DemoPython -Arguments 'bench.cutover.connections', $Demo.Hosts[0].Address, 6379, $Connections
    $operator = [powershell]::Create()
    try {
        $null = Receive-ConnectionStep -Process $clients
        $switch = @{ Application = $Demo.Application; Version = $Version; Node = $node; MaxPause = $BenchmarkPauseLimit }
        $null = $operator.AddCommand((Get-Command Switch-AppVersion)).AddParameters($switch + @{ Confirm = $false })
        $switching = $operator.BeginInvoke()
        Wait-Condition -Demo $Demo -What 'clients are paused' -Condition {
            if ($operator.HadErrors) { throw "The switch failed: $($operator.Streams.Error)" }
            ($node | Get-AppTraffic).IsPaused
        }
        $before = Get-NodeMemory -Node $Demo.Hosts[0]
        $null = Receive-ConnectionStep -Process $clients
        $held = Get-NodeMemory -Node $Demo.Hosts[0]
        # The fence ends Invoke-VmGuest in the source, which runs the hook on the way back.
        $guest = Get-VmGuest $Demo.Application -Node $node | Where-Object Version -EQ '2.0'
        $null = Invoke-VmTestbedCommand $Demo.Hosts[0] "rm /proc/$($guest.Pid)/root/tmp/held"
        $milliseconds = [double](Receive-ConnectionStep -Process $clients)
        $null = $operator.EndInvoke($switching)
        $null = Get-LastPause -Demo $Demo -Version $Version
    }
    finally {
        $clients.Kill()
        $operator.Dispose()
    }
    $daemon, $kernel = ($held.Daemon - $before.Daemon), ($held.Kernel - $before.Kernel)
    $values = [ordered]@{
        'total (MB)' = $daemon + $kernel; 'daemon (MB)' = $daemon; 'kernel (MB)' = $kernel; 'all served in (ms)' = $milliseconds
    }
    New-Sample -Table 'Held connections' -Case "$Connections" -Values $values
}

# Has connections.py take its next step, and returns the result.
function Receive-ConnectionStep {
    param([Diagnostics.Process] $Process)
    $Process.StandardInput.WriteLine()
    $Process.StandardOutput.ReadLine() ?? $(throw 'The held connections failed. See the error above.')
}

# In MB. The kernel's figure is for the whole machine: its slab holds queued packets, sockets and connection tracking entries.
function Get-NodeMemory {
    param([pscustomobject] $Node)
    $lines = Invoke-VmTestbedCommand $Node 'cat /proc/meminfo /proc/$(cat /run/vmproxy/vmproxy.pid)/status'
    $daemon, $kernel = 'VmRSS', 'SUnreclaim' | ForEach-Object { [long](($lines -match "^${_}:")[0] -replace '\D') / 1KB }
    @{ Daemon = $daemon; Kernel = $kernel }
}
