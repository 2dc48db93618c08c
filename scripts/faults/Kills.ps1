# Programs of a node that end without warning.

$script:faults['daemon-killed'] = @{
    Strike = { param($Fleet, $Run, $Strike) $null = Stop-NodeProcess -Node $Strike.Node -Role daemon }
}
$script:faults['gateway-killed'] = @{
    Strike = { param($Fleet, $Run, $Strike) $null = Stop-NodeProcess -Node $Strike.Node -Role gateway }
}
$script:faults['sync-killed'] = @{
    Phases = 'spread'
    Strike = { param($Fleet, $Run, $Strike) $null = Stop-NodeProcess -Node $Strike.Node -Role sync }
}
# One guest, of whichever version.
$script:faults['guest-killed'] = @{
    Away   = $true
    Loses  = $true
    # The gateway sends a POST only once, and reports that the guest may have it (docs/gateway-fan-out.md, "Writes").
    Error  = '(?s)^50[24] .*WriteFailed.*"outcome":"Unknown"'
    Strike = {
        param($Fleet, $Run, $Strike)
        $guests = @(Get-NodeProcess $Strike.Node | Where-Object Line -Match $script:roles.guest)
        if ($guests) { Stop-GuestProcess -Demo $Fleet.Demo -Id $guests[$Strike.Value % $guests.Count].Id }
    }
}

# Kills a process and waits until it is gone. kill returns earlier, while the process's sockets still accept requests.
function Stop-GuestProcess {
    param([psobject] $Demo, [int] $Id)
    & kill -KILL $Id 2>$null
    Wait-Condition -Demo $Demo -What "process $Id has exited" -Condition { -not (Test-Path "/proc/$Id") }
}
