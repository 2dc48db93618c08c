# Imports, restarts and exports the node's service, and finds out where it runs.

# Starts the cmdlet in an operator's session.
function Start-Handover {
    param([pscustomobject] $Fleet, [string] $Kind, [hashtable] $With = @{})
    $demo = $Fleet.Demo
    $parameters = $With + @{ Application = $demo.Application; Node = $demo.Hosts[0].Name; Force = $true }
    if ($Kind -eq 'Restart') { $parameters.ObserveSec = $With['ObserveSec'] ?? 0 }
    if ($Kind -eq 'Import') {
        $path = Join-Path $demo.Folder (New-Guid)
        $parameters += @{ Recipe = $Fleet.Recipe; Unit = $Fleet.Unit; Path = $path; SigningKey = $demo.SigningKey }
    }
    Start-OperatorCommand -Fleet $Fleet -Arguments $Kind, $parameters -Command {
        param([string] $Kind, [hashtable] $Parameters)
        $ProgressPreference = $WarningPreference = 'SilentlyContinue'
        & "$Kind-AppVersion" @Parameters 6>$null
    }
}

# The node's last handover. Returns nothing if the daemon does not respond.
function Get-NodeHandover {
    param([pscustomobject] $Node)
    $response = Get-NodeAnswer -Node $Node -Path '/v1/handovers'
    if ($response -and $response.Status -eq 200) { $response.Body }
}

# Says why the service is not where the last handover says, ready for the next one. Returns nothing if it is.
function Get-UnfinishedReason {
    param([pscustomobject] $Fleet)
    $node = $Fleet.Demo.Hosts[0]
    $handover = Get-NodeHandover -Node $node
    if (-not $handover) { return 'the daemon does not respond, or has forgotten the handover' }
    if ($handover.state -in 'Running', 'Reverting') { return "the handover is open: $(ConvertTo-Json $handover -Compress)" }
    $Fleet.IsImported = "$($handover.kind) $($handover.state)" -notin 'Import Failed', 'Export Succeeded'
    $guest = [bool](Get-NodeVersion -Node $node | Where-Object state -EQ 'Running')
    if ($guest -ne $Fleet.IsImported) { return "after '$($handover.kind) $($handover.state)', $($guest ? 'a' : 'no') guest runs" }
    if ((Get-NodeAnswer -Node $node -Path '/v1/upgrades').Body.items | Where-Object state -In 'Pending', 'Running', 'Waiting') {
        return 'the guest is being started'
    }
    $isBlocked = "grep -rqs vmproxy /etc/systemd/system/$($Fleet.Unit).service.d && echo blocked"
    $unit = "$(Invoke-VmTestbedCommand $node "systemctl is-active $($Fleet.Unit); $isBlocked" -AllowFailure)"
    if ($unit -notmatch ($Fleet.IsImported ? '^active blocked$' : '^active$')) {
        "after '$($handover.kind) $($handover.state)', the unit is $unit"
    }
}

# Waits for the cmdlet, and returns its errors.
function Wait-HandoverCommand {
    param([pscustomobject] $Fleet, [pscustomobject] $Command)
    if (-not $Command.Begun.AsyncWaitHandle.WaitOne(1000 * $Fleet.Demo.TimeoutSeconds)) {
        throw "The cmdlet has not returned after $($Fleet.Demo.TimeoutSeconds) s: $(Get-UnfinishedReason -Fleet $Fleet)."
    }
    Wait-OperatorCommand $Command
}

# Waits until the node has recovered without an operator.
function Wait-HandoverSettled {
    param([pscustomobject] $Fleet)
    $deadline = (Get-Date).AddSeconds($Fleet.Demo.TimeoutSeconds)
    while ($reason = Get-UnfinishedReason -Fleet $Fleet) {
        if ((Get-Date) -gt $deadline) { throw "The node has not recovered in $($Fleet.Demo.TimeoutSeconds) s: $reason." }
        Start-Sleep -Milliseconds 250
    }
}

# Hands over without a fault. This must succeed at the first attempt.
function Invoke-Handover {
    param([pscustomobject] $Fleet, [string] $Kind)
    $errors = Wait-HandoverCommand -Fleet $Fleet -Command (Start-Handover -Fleet $Fleet -Kind $Kind)
    if ($errors) { throw "$Kind-AppVersion failed without a fault: $errors" }
    Wait-HandoverSettled -Fleet $Fleet
}
