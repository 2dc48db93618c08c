# The faults of a handover. Inject runs while the gate is shut, and returns $false if its target was gone. Needs is a pattern
# for the points of Plan.ps1 at which the fault is possible.

$script:handoverFaults = [ordered]@{
    'never-healthy'   = @{
        Needs  = '^next_server'
        Inject = {
            param([psobject] $Fleet, [psobject] $Run)
            Wait-Condition -Demo $Fleet.Demo -What 'the hanging server is told to stop' -Condition { $Run.Gate.Process.HasExited }
        }
    }
    'service-killed'  = @{
        Needs  = ' service'
        Inject = {
            param([psobject] $Fleet, [psobject] $Run)
            Stop-MatchingProcess -Fleet $Fleet -Line '^/usr/\S*/(postgres -D|redis-server|mariadbd|etcd)( |$)' -Ids '\d+\s+\d+'
        }
    }
    'guest-killed'    = @{
        Needs  = ' guest'
        Inject = {
            param([psobject] $Fleet, [psobject] $Run)
            # The daemon does not list a guest that is booting or stopping.
            Stop-MatchingProcess -Fleet $Fleet -Line '.' -Ids '\d+\s+\d+\s+1'
        }
    }
    'power-cut'       = $script:nodeFaults['power-cut']
    'daemon-killed'   = @{ Inject = { param([psobject] $Fleet, [psobject] $Run) Stop-NodeDaemon -Node $Run.Node } }
    # By an operator, or by a package's upgrade. The job may wait for the process that the gate holds.
    'unit-started'    = @{
        Inject = {
            param([psobject] $Fleet, [psobject] $Run)
            Invoke-VmTestbedCommand $Run.Node "systemctl --no-block $($Run.Verb) $($Fleet.Unit)"
        }
    }
    'connection-lost' = @{
        Inject = { param([psobject] $Fleet, [psobject] $Run) (Stop-NodeProcess -Node $Run.Node -Role session) -gt 0 }
    }
}

# Kills the node's processes that match, and returns whether there were any. A process has one id on this machine, one in the
# node, and in a guest a third.
function Stop-MatchingProcess {
    param([pscustomobject] $Fleet, [string] $Line, [string] $Ids)
    $found = @(Read-NodeProcess $Fleet.Demo.Hosts[0] |
            Where-Object { $_.Line -match $Line -and (Read-ProcFile "/proc/$($_.Id)/status") -match "^NSpid:\s+$Ids$" })
    foreach ($process in $found) { Stop-GuestProcess -Demo $Fleet.Demo -Id $process.Id }
    $found.Count -gt 0
}
