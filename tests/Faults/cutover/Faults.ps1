# The faults of a cutover. Inject runs while the gate holds the node. The gate then opens, and Heal runs after the run's duration.

$script:cutoverFaults = [ordered]@{
    # The plan never chooses the coordinator for this one.
    'daemon-killed'      = @{ Inject = { param([psobject] $Fleet, [psobject] $Run) Stop-NodeDaemon -Node $Run.Node } }
    'coordinator-killed' = @{ Inject = { param([psobject] $Fleet, [psobject] $Run) Stop-NodeDaemon -Node $Run.Coordinator } }
    'source-killed'      = @{
        Inject = { param([psobject] $Fleet, [psobject] $Run) Stop-NodeGuest -Fleet $Fleet -Node $Run.Node -Version $Run.From }
    }
    'target-killed'      = @{
        Inject = { param([psobject] $Fleet, [psobject] $Run) Stop-NodeGuest -Fleet $Fleet -Node $Run.Node -Version $Run.To }
    }
    'hook-failed'        = @{
        Inject = {
            param([psobject] $Fleet, [psobject] $Run)
            $null = New-Item "$($Run.Gate.Folder)/fail"
            Wait-Condition -Demo $Fleet.Demo -What 'the hook has failed' -Condition { Test-Path "$($Run.Gate.Folder)/failed" }
        }
    }
    'hook-hung'          = @{
        Inject = {
            param([psobject] $Fleet, [psobject] $Run)
            # Outside the pause, a hook's timeout is minutes.
            if ($Run.Phase -notin 'pause', 'fence', 'final', 'verify') { return Start-Sleep -Duration $Run.Duration }
            Wait-Condition -Demo $Fleet.Demo -What 'the pause limit has aborted the cutover' -Condition {
                (Get-NodeTraffic -Node $Run.Coordinator -Application $Run.Application).cutover.state -eq 'Aborted'
            }
        }
    }
    # Each write's fsync commits the journal, and so hides missing ones. The clients also take most of a run's CPU time.
    'power-cut'          = $script:nodeFaults['power-cut'] + @{ IntervalMilliseconds = 100 }
    # Clients still reach both sides, so they would see a split brain.
    'partition'          = @{
        Inject = {
            param([psobject] $Fleet, [psobject] $Run)
            $port = Split-Path $Run.Node.Folder -Leaf
            $rules = "iifname $port oifname != root drop; oifname $port iifname != root drop;"
            $table = "table bridge partition { chain cut { type filter hook forward priority 0; $rules }; }"
            Invoke-Tool ip netns exec "vmt-$($Run.Node.Testbed)-switch" nft $table
        }
        Heal   = {
            param([psobject] $Fleet, [psobject] $Run)
            Invoke-Tool ip netns exec "vmt-$($Run.Node.Testbed)-switch" nft delete table bridge partition
        }
    }
    'disk-full'          = $script:nodeFaults['disk-full']
    # Gives clients time to get past the fence while the phase lasts.
    'rules-flushed'      = $script:nodeFaults['rules-flushed'] + @{ Hold = { 300 } }
}

function Stop-NodeDaemon {
    param([pscustomobject] $Node)
    if (-not (Stop-NodeProcess -Node $Node -Role daemon)) { throw "$($Node.Name) has no daemon to kill." }
}

function Stop-NodeGuest {
    param([pscustomobject] $Fleet, [pscustomobject] $Node, [version] $Version)
    $id = Get-GuestProcessId -Node $Node -Application $Fleet.Demo.Application -Version $Version
    Stop-GuestProcess -Demo $Fleet.Demo -Id $id
}
