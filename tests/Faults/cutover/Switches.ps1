# Switches the fleet, whose nodes run both releases and switch together.

# Starts Switch-AppVersion in an operator's session. The node that it asks becomes the coordinator.
function Start-FleetSwitch {
    param([pscustomobject] $Fleet, [pscustomobject] $Coordinator, [version] $Version, [timespan] $MaxPause)
    $switch = @{ Application = $Fleet.Demo.Application; Version = $Version; Node = $Coordinator.Name; MaxPause = $MaxPause }
    Start-OperatorCommand -Fleet $Fleet -Arguments $switch -Command {
        param([hashtable] $Switch)
        $ProgressPreference = $WarningPreference = 'SilentlyContinue'
        Switch-AppVersion @Switch -Confirm:$false 6>$null
    }
}

# Waits for the command and then for the fleet. Returns the command's errors and the active version.
function Wait-FleetSwitch {
    param([pscustomobject] $Fleet, [pscustomobject] $Command, [version] $Version)
    if (-not $Command.Begun.AsyncWaitHandle.WaitOne(1000 * $Fleet.Demo.TimeoutSeconds)) {
        throw "Switch-AppVersion has not returned after $($Fleet.Demo.TimeoutSeconds) s."
    }
    $errors = @(Wait-OperatorCommand $Command)
    $active = Wait-FleetSettled -Fleet $Fleet
    if (-not $errors -and $active -ne $Version) { throw "Switch-AppVersion $Version reported success, but $active is active." }
    [pscustomobject]@{ Errors = $errors; Active = $active }
}

# Switches without a fault. This must succeed at the first attempt.
function Invoke-FleetSwitch {
    param([pscustomobject] $Fleet, [pscustomobject] $Coordinator, [version] $Version)
    $guest = Get-GuestProcessId -Node $Coordinator -Application $Fleet.Demo.Application -Version 2.0
    $served = "/proc/$guest/root/tmp/served-final"
    [IO.File]::Delete($served)
    $command = Start-FleetSwitch -Fleet $Fleet -Coordinator $Coordinator -Version $Version -MaxPause $Fleet.Timeout
    $result = Wait-FleetSwitch -Fleet $Fleet -Command $command -Version $Version
    if ($result.Errors) { throw "The switch to $Version failed without a fault: $($result.Errors)" }
    if (-not [IO.File]::Exists($served)) { throw "The switch to $Version did not use the recipe's hook server." }
}
