# Programs that are killed, and nodes that are gone for a while.

$script:faults['daemon-killed'] = @{
    Inject = { param($Fleet, $Run, $Strike) $null = Stop-NodeProcess -Node $Strike.Node -Role daemon }
}
$script:faults['gateway-killed'] = @{
    Inject = { param($Fleet, $Run, $Strike) $null = Stop-NodeProcess -Node $Strike.Node -Role gateway }
}
$script:faults['sync-killed'] = @{
    Phases = 'spread'
    Inject = { param($Fleet, $Run, $Strike) $null = Stop-NodeProcess -Node $Strike.Node -Role sync }
}
# One guest, of whichever version.
$script:faults['guest-killed'] = @{
    Away   = $true
    Loses  = $true
    # The gateway sends a POST only once, and reports that the guest may have it (docs/reference/gateway-fan-out.md, "Writes").
    Error  = '(?s)^50[24] .*WriteFailed.*"outcome":"Unknown"'
    Inject = {
        param($Fleet, $Run, $Strike)
        $guests = @(Get-NodeProcess $Strike.Node | Where-Object Line -Match $script:roles.guest)
        if ($guests) { Stop-GuestProcess -Demo $Fleet.Demo -Id $guests[$Strike.Value % $guests.Count].Id }
    }
}

$script:faults['power-cut'] = $script:nodeFaults['power-cut'] + @{ Away = $true; Hold = { $args[0].Value % 2000 } }
$script:faults['network-cut'] = @{
    Away   = $true
    Inject = { param($Fleet, $Run, $Strike) Set-NodeCable -Node $Strike.Node -State down }
    Hold   = { 500 + $args[0].Value % 3000 }
    Heal   = { param($Fleet, $Run, $Strike) Set-NodeCable -Node $Strike.Node -State up }
}

function Set-NodeCable {
    param($Node, [string] $State)
    Invoke-Tool ip -n "vmt-$($Node.Testbed)-switch" link set (Split-Path $Node.Folder -Leaf) $State
}
