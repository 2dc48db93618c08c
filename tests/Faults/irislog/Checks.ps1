# What must hold after every run.

function Assert-RunHeld {
    param($Fleet, $Run, $Report)
    $faults = @(Get-RequestFault -Fleet $Fleet -Run $Run -Report $Report)
    # What a daemon clears up in the background, and connections that end by themselves, take some seconds.
    $deadline = (Get-Date).AddSeconds(20)
    foreach ($node in $Fleet.Demo.Hosts) {
        while (($found = @(Get-NodeFault -Fleet $Fleet -Node $node)) -and (Get-Date) -lt $deadline) {
            Start-Sleep -Milliseconds 250
        }
        $faults += $found | ForEach-Object { "$($node.Name): $_" }
    }
    if ($faults) { throw $faults -join "`n" }
}

# Requests that failed, and readings that were acknowledged and are lost.
function Get-RequestFault {
    param($Fleet, $Run, $Report)
    # The client counts seconds from its own start.
    $offset = $Report.Summary.started - $Run.Started
    $excused = 0
    foreach ($failure in $Report.Failures) {
        $excuse = $Run.Strikes | Where-Object { Test-ExpectedFailure -Strike $_ -Failure $failure -Offset $offset }
        if ($excuse) { $excused++; $Run.Notes.Add("a reading failed during the fault: $($failure.reason)"); continue }
        "$($failure.operation) at $($failure.entry) failed, sent at $($failure.seconds) s: $($failure.reason)"
    }
    $readings = $Report.Lines | Where-Object kind -EQ 'readings'
    if ($readings.wrong -gt 0) { "$($readings.wrong) of $($readings.written) acknowledged readings are lost." }
    if ($readings.retried -lt $excused) { "Only $($readings.retried) of $excused failed readings succeeded when retried." }
}

# Whether a failed request is a write that was in flight at the faulty node during the fault. See Run.ps1 about queries.
function Test-ExpectedFailure {
    param([psobject] $Strike, [psobject] $Failure, [double] $Offset)
    $fault = $script:faults[$Strike.Fault]
    $sent = $Failure.seconds + $Offset
    $fault['Loses'] -and $Strike.Node.Address -eq $Failure.entry -and $Failure.operation -eq 'reading' -and
    $Failure.reason -match "$($fault['Error'])" -and
    # The client rounds to milliseconds.
    $sent - 0.001 -lt $Strike.Ended -and $sent + $Failure.milliseconds / 1000 + 0.001 -gt $Strike.Begun
}

# What nodes have after a run without faults.
function Measure-Fleet {
    param($Fleet)
    $measure = @{}
    foreach ($node in $Fleet.Demo.Hosts) {
        $inventory = @(Get-NodeInventory -Fleet $Fleet -Node $node)
        $measure[$node.Name] = [pscustomobject]@{ Inventory = $inventory; Daemon = Measure-NodeDaemon $node }
    }
    $measure
}

function Get-NodeFault {
    param($Fleet, $Node)
    $health = Get-NodeAnswer -Node $Node -Path '/v1/health'
    if (-not $health) { return 'the daemon does not answer.' }
    if ($health.Status -ne 204) { "the daemon is not healthy: $($health.Body.title) $($health.Body.detail)" }
    foreach ($upgrade in (Get-NodeAnswer -Node $Node -Path '/v1/upgrades').Body.items) {
        if ($upgrade.state -in 'Pending', 'Running', 'Waiting') {
            "the upgrade to $($upgrade.version) is still $($upgrade.state): $($upgrade.PSObject.Properties['reason']?.Value)"
        }
        elseif ($upgrade.state -ne 'Succeeded' -and -not $upgrade.PSObject.Properties['reason']) {
            "the upgrade to $($upgrade.version) is $($upgrade.state) without a reason."
        }
    }
    if (-not $Fleet.Measure) { return }
    $measure = $Fleet.Measure[$Node.Name]
    Compare-Object $measure.Inventory @(Get-NodeInventory -Fleet $Fleet -Node $Node) |
        ForEach-Object { "$($_.SideIndicator -eq '=>' ? 'more' : 'less'): $($_.InputObject)" }
    $now = Measure-NodeDaemon $Node
    if (-not $now) { return 'the daemon has ended.' }
    if ($now.Descriptors -gt $measure.Daemon.Descriptors + 32) {
        "the daemon has $($now.Descriptors) descriptors, and had $($measure.Daemon.Descriptors)."
    }
    if ($now.Megabytes -gt $measure.Daemon.Megabytes + 64) {
        "the daemon has $($now.Megabytes) MB of memory, and had $($measure.Daemon.Megabytes)."
    }
}
