# Crashes on the last node while a version is active. Only the loss of the guest may cause errors.

function Invoke-WebFault {
    param([pscustomobject] $Demo, [string] $Version)
    Invoke-WebStage -Demo $Demo -Name 'guest crash' -Version $Version -Tolerate errors {
        Invoke-WebCrash -Demo $Demo -Version $Version -Victim guest
    }
    Invoke-WebStage -Demo $Demo -Name 'daemon crash' -Version $Version {
        Invoke-WebCrash -Demo $Demo -Version $Version -Victim daemon
    }
    Invoke-WebStage -Demo $Demo -Name 'double crash' -Version $Version -Tolerate errors {
        Invoke-WebCrash -Demo $Demo -Version $Version -Victim daemon, guest
    }
}

# Kills processes, and waits until the version is the default again.
function Invoke-WebCrash {
    param([pscustomobject] $Demo, [version] $Version, [ValidateSet('daemon', 'guest')] [string[]] $Victim)
    $node = $Demo.VmNodes[-1]
    $selection = @{ Node = $node; Application = $Demo.Application; Version = $Version }
    $ids = @{
        guest  = (Get-VmGuest @selection).Pid
        daemon = Invoke-VmTestbedCommand $Demo.Hosts[-1] "pgrep --oldest --full '^/usr/local/bin/vmproxy serve'"
    }
    $null = Invoke-VmTestbedCommand $Demo.Hosts[-1] "kill -KILL $($ids[$Victim])"
    # A testbed host has no service manager to restart the daemon.
    if ('daemon' -in $Victim) {
        $null = $node | Install-VmNode -DaemonPath (Get-DemoArtifact -Demo $Demo -Path 'vmproxy/vmproxy')
    }
    if ('guest' -in $Victim) {
        Wait-Condition -Demo $Demo -What 'the guest has restarted' -Condition {
            Get-VmGuest @selection | Where-Object { $_.Pid -and $_.Pid -ne $ids.guest }
        }
    }
    Wait-Condition -Demo $Demo -What "$Version is the default again" -Condition {
        Get-AppVersion @selection | Where-Object { $_.State -eq 'Running' -and $_.IsDefault }
    }
    Write-Done -Demo $Demo "$($node.Name) has recovered from the loss of its $($Victim -join ' and ')"
}
