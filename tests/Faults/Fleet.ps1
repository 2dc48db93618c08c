# The fleet that runs share: nodes of a testbed, whose daemons are started again when they end, by systemd or as it does.

# Power cuts lose unflushed writes. The next run removes the disks of one that was killed.
$script:testbedOptions = @{ DiskMegabytes = 1024; DiskFileSystem = 'ext4'; Temporary = $true }

# Describes a fleet, and starts nothing yet. The scenario adds its own members.
function New-FaultFleet {
    param([hashtable] $Scenario, [string] $Application, [string] $Artifacts, [double] $Factor)
    $demo = New-Demo -Application $Application -Isolation namespace -Artifacts $Artifacts -Json $true `
        -TimeoutSeconds ($Scenario.TimeoutSeconds * $Factor)
    # A scenario may have fewer nodes than the application's demo needs.
    $demo.Nodes = $Scenario['Nodes'] ?? 3
    [pscustomobject]@{ Demo = $demo; Scenario = $Scenario; TimeoutFactor = $Factor; Operators = $null }
}

function Start-FaultFleet {
    param([pscustomobject] $Fleet)
    $demo = $Fleet.Demo
    Start-DemoTestbed -Demo $demo -With ($script:testbedOptions + @{ Systemd = [bool]$Fleet.Scenario['Systemd'] })
    # Into this module's scope, too.
    Import-Module (Get-DemoArtifact -Demo $demo -Path 'module/VersionManager/VersionManager.psd1')
    Install-DemoDaemon -Demo $demo
    if (-not $Fleet.Scenario['Systemd']) { Start-FleetSupervisor -Demo $demo }
    $Fleet.Operators = Open-Operator -Demo $demo
    $null = & $Fleet.Scenario.Deploy $Fleet
}

function Close-FaultFleet {
    param($Fleet)
    if ($Fleet.Operators) { $Fleet.Operators.Dispose() }
    Close-Demo -Demo $Fleet.Demo
}

# What every daemon has of memory and descriptors.
function Format-FleetSize {
    param($Fleet)
    $sizes = foreach ($node in $Fleet.Demo.Hosts) {
        $daemon = Measure-NodeDaemon $node
        "$($node.Name) $($daemon.Megabytes) MB and $($daemon.Descriptors) descriptors"
    }
    "daemons: $($sizes -join ', ')"
}

# Starts a supervisor on every node, and waits for its daemon.
function Start-FleetSupervisor {
    param([pscustomobject] $Demo)
    foreach ($node in $Demo.Hosts) { Start-Supervisor -Node $node }
    Wait-Condition -Demo $Demo -What 'every daemon serves' -Condition {
        # The one before has a file with its id, and answers until it has ended.
        $before = $Demo.Hosts | Where-Object { Test-Path (Join-Path $_.Folder 'run/vmproxy/vmproxy.pid') }
        -not ($before -or ($Demo.Hosts | Where-Object { -not (Get-NodeAnswer -Node $_ -Path /v1/health) }))
    }
}

# Replaces the daemon that Install-VmNode started by one that is started again a second after its end: a testbed's node has no
# service manager.
function Start-Supervisor {
    param($Node)
    $loop = 'before=$(cat /run/vmproxy/vmproxy.pid); while kill $before; do sleep 0.1; done; rm /run/vmproxy/vmproxy.pid; ' +
        'while :; do /usr/local/bin/vmproxy serve >>/var/log/vmproxy.log 2>&1 </dev/null; sleep 1; done'
    $null = Invoke-VmTestbedCommand $Node "setsid nohup sh -c '$loop' >/dev/null 2>&1 </dev/null &"
}
