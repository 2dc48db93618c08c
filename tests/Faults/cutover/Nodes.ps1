# The nodes' cutover state, as seen from this machine.

function Get-VersionsFile {
    param([pscustomobject] $Node)
    Join-Path $Node.Folder 'var/lib/vmproxy/state/versions.json'
}

# Returns nothing if the daemon does not respond.
function Get-NodeTraffic {
    param([pscustomobject] $Node, [string] $Application)
    $response = Get-NodeAnswer -Node $Node -Path "/v1/traffic?application=$Application"
    if ($response -and $response.Status -eq 200) { $response.Body.items }
}

# Returns this machine's id for a guest's first process. The daemon knows only the id in the node's PID namespace.
function Get-GuestProcessId {
    param([pscustomobject] $Node, [string] $Application, [version] $Version)
    $guest = (Get-NodeAnswer -Node $Node -Path '/v1/guests').Body |
        Where-Object { $_.application -eq $Application -and $_.version -eq "$Version" }
    foreach ($process in Read-NodeProcess $Node) {
        if ((Read-ProcFile "/proc/$($process.Id)/status") -match "^NSpid:\s+\d+\s+$($guest.pid)\b") { return $process.Id }
    }
    throw "$($Node.Name) has no guest of $Version."
}

# Says why a node is not ready for the next cutover. Returns nothing if it is ready.
function Get-UnsettledReason {
    param([pscustomobject] $Node, [string] $Application)
    $traffic = Get-NodeTraffic -Node $Node -Application $Application
    if (-not $traffic) { return 'the daemon does not respond' }
    if ($traffic.isPaused) { return "clients are paused: $(ConvertTo-Json $traffic -Depth 9 -Compress)" }
    if (Get-NodeVersion -Node $Node | Where-Object state -NE 'Running') { return 'a version is not running' }
    $health = Get-NodeAnswer -Node $Node -Path '/v1/health'
    if (-not $health -or $health.Status -ge 300) { return "the daemon is unhealthy: $(ConvertTo-Json $health -Compress)" }
    # Not read with .NET, whose advisory lock would make the daemon's next write fail.
    $stored = Invoke-Tool cat (Get-VersionsFile -Node $Node)
    if ($stored -match '"pending":') { return 'the cutover is undecided' }
    if ($stored -match '"needsCleanup": true') { return 'the resume and cleanup hooks have not succeeded' }
}

# Waits until all nodes have recovered without an operator, and returns the version that is active on all of them.
function Wait-FleetSettled {
    param([pscustomobject] $Fleet)
    $deadline = (Get-Date).AddSeconds($Fleet.Demo.TimeoutSeconds)
    foreach ($node in $Fleet.Demo.Hosts) {
        while ($reason = Get-UnsettledReason -Node $node -Application $Fleet.Demo.Application) {
            if ((Get-Date) -gt $deadline) { throw "$($node.Name) has not recovered in $($Fleet.Demo.TimeoutSeconds) s: $reason." }
            Start-Sleep -Milliseconds 100
        }
    }
    $active = @($Fleet.Demo.Hosts | ForEach-Object { (Get-NodeTraffic -Node $_ -Application $Fleet.Demo.Application).active })
    if ($active -ne $active[0]) { throw "The nodes have different active versions: $active." }
    [version]$active[0]
}
