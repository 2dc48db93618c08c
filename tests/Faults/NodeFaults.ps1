# Faults that all scenarios use. Inject and Heal take the fleet, the run, and a target with a Node and its Index.

$script:nodeFaults = @{
    'power-cut'     = @{
        Inject = {
            param([psobject] $Fleet, [psobject] $Run, [psobject] $Target)
            Stop-TestbedNode -Testbed $Target.Node.Testbed -Node (Split-Path $Target.Node.Folder -Leaf)
            $Fleet.Demo.VmNodes[$Target.Index] | Disconnect-VmNode
        }
        Heal   = {
            param([psobject] $Fleet, [psobject] $Run, [psobject] $Target)
            $about = @{ Testbed = $Target.Node.Testbed; Node = Split-Path $Target.Node.Folder -Leaf }
            Start-TestbedNode @about -Address $Target.Node.Address
            Wait-TestbedNode @about -Deadline (Get-Date).AddSeconds(60)
            if (-not $Fleet.Scenario['Systemd']) { Start-Supervisor -Node $Target.Node }
            $Fleet.Demo.VmNodes[$Target.Index] = $Target.Node | Connect-VmNode -TimeoutSec 60
        }
    }
    'disk-full'     = @{
        Inject = {
            param([psobject] $Fleet, [psobject] $Run, [psobject] $Target)
            $filler = Join-Path $Target.Node.Folder 'var/lib/vmproxy/filler'
            # Both fail when the disk is full. fallocate is quick, and dd takes the blocks that it leaves.
            & fallocate --length "$($script:testbedOptions.DiskMegabytes)MiB" $filler 2>$null
            $said = & env LC_ALL=C dd if=/dev/zero "of=$filler" bs=4k oflag=append conv=notrunc 2>&1
            if ("$said" -notmatch 'No space left') { throw "The disk of $($Target.Node.Name) was not filled: $said" }
        }
        Heal   = {
            param([psobject] $Fleet, [psobject] $Run, [psobject] $Target)
            Remove-NodeFile (Join-Path $Target.Node.Folder 'var/lib/vmproxy/filler')
        }
    }
    # As a restart of nftables.service does.
    'rules-flushed' = @{
        Inject = {
            param([psobject] $Fleet, [psobject] $Run, [psobject] $Target)
            Invoke-Tool ip netns exec "vmt-$($Target.Node.Name)" nft flush ruleset
        }
    }
}

# Injects a fault, and waits for as long as its Hold says: a function of the target that returns milliseconds.
function Start-Fault {
    param([pscustomobject] $Fleet, [pscustomobject] $Run, [hashtable] $Fault, [pscustomobject] $Target)
    $null = & $Fault.Inject $Fleet $Run $Target
    if ($Fault['Hold']) { Start-Sleep -Milliseconds (& $Fault.Hold $Target) }
}

# Removes files so that a later power cut does not bring them back.
function Remove-NodeFile {
    param([string] $Pattern)
    Remove-Item $Pattern
    Invoke-Tool sync (Split-Path $Pattern)
}

# Kills a process and waits until it is gone. kill returns earlier, while the process's sockets still accept requests.
function Stop-GuestProcess {
    param([psobject] $Demo, [int] $Id)
    & kill -KILL $Id 2>$null
    Wait-Condition -Demo $Demo -What "process $Id has exited" -Condition { -not (Test-Path "/proc/$Id") }
}
