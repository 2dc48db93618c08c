# Nodes that are gone for a while.

$script:faults['power-cut'] = @{
    Away   = $true
    Strike = {
        param($Fleet, $Run, $Strike)
        Stop-DemoNode -Demo $Fleet.Demo -Index $Strike.Index
        Start-Sleep -Milliseconds ($Strike.Value % 2000)
    }
    Mend   = { param($Fleet, $Run, $Strike) Restore-NodePower -Demo $Fleet.Demo -Index $Strike.Index }
}
$script:faults['network-cut'] = @{
    Away   = $true
    Strike = {
        param($Fleet, $Run, $Strike)
        Set-NodeCable -Node $Strike.Node -State down
        Start-Sleep -Milliseconds (500 + $Strike.Value % 3000)
    }
    Mend   = { param($Fleet, $Run, $Strike) Set-NodeCable -Node $Strike.Node -State up }
}

function Restore-NodePower {
    param([pscustomobject] $Demo, [int] $Index)
    $node = $Demo.Hosts[$Index]
    $about = @{ Testbed = $node.Testbed; Node = Split-Path $node.Folder -Leaf }
    Start-TestbedNode @about -Address $node.Address
    Wait-TestbedNode @about -Deadline (Get-Date).AddSeconds(60)
    Start-Supervisor -Node $node
    $Demo.VmNodes[$Index] = $node | Connect-VmNode -TimeoutSec 60
}

function Set-NodeCable {
    param($Node, [string] $State)
    Invoke-Tool ip -n "vmt-$($Node.Testbed)-switch" link set (Split-Path $Node.Folder -Leaf) $State
}
