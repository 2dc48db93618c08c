# The demo's steps before and after the switches, for a program that starts and ends as a service of the host.

# Starts the host's service with the sample data. Returns its unit.
function Start-HostService {
    param([pscustomobject] $Demo, [int] $Megabytes)
    $unit = Invoke-Driver -Demo $Demo -Step StartHost
    $null = Invoke-Driver -Demo $Demo -Step SetData -With @{ Megabytes = $Megabytes }
    $null = Invoke-Driver -Demo $Demo -Step AssertHost -With @{ Version = '1.0' }
    Write-Done -Demo $Demo "The host's $($Demo.Title) runs as $unit, with $Megabytes MB of sample data"
    $unit
}

# Imports the service as release 1.0, and returns the pause.
function Import-HostService {
    param([pscustomobject] $Demo, [string] $Unit)
    $release = @{ Recipe = $Demo.Recipe; Path = Join-Path $Demo.Folder '1.0'; SigningKey = $Demo.SigningKey }
    $import = $release + @{ Application = $Demo.Application; Version = '1.0'; Unit = $Unit; Node = $Demo.VmNodes }
    # The demo's Patroni has pg_hba in its own configuration, and nobody edits it.
    if ($Unit -like 'patroni*') { $import.Accept = 'PatroniRulesIgnored' }
    Invoke-DemoHandover -Demo $Demo -Stage 'import' -Version '1.0' -Command { Import-AppVersion @import -Force }
}

# Makes release 2.0 from a copy of the imported one, which has the service's configuration.
function New-ReleaseAfterImport {
    param([pscustomobject] $Demo, [hashtable] $With = @{})
    # With several nodes, each one's release is a subfolder, unless they are a cluster.
    $imported = Join-Path $Demo.Folder '1.0' ($Demo.Nodes -gt 1 -and -not $Demo.Driver['Topology'] ? $Demo.VmNodes[0].Name : '')
    Copy-Item -Path $imported -Destination (Join-Path $Demo.Folder '2.0') -Recurse
    # An export renames the state folder, and a testbed host's data folder is a mount of its own.
    $null = Invoke-VmTestbedCommand $Demo.Hosts 'mkdir /var/lib/disk'
    $null = Set-AppFolder $Demo.Application Disk /var/lib/disk -Node $Demo.VmNodes
    $parameters = Initialize-CutoverRelease -Demo $Demo -Version '2.0'
    # On a busy machine, the recipe's limit would abort a switch.
    New-AppRelease @parameters @With -MaxPause 0:00:30 -Force
}

# Reboots, exports release 2.0, uninstalls the daemon and reboots again. Returns the export's pause.
function Export-HostService {
    param([pscustomobject] $Demo, [string] $Unit)
    $Demo.VmNodes | Disconnect-VmNode
    Restart-DemoHost -Demo $Demo -Stage 'reboot'
    $Demo.VmNodes = @($Demo.Hosts | Connect-VmNode -TimeoutSec 60)
    $export = @{ Application = $Demo.Application; Node = $Demo.VmNodes }
    Invoke-DemoHandover -Demo $Demo -Stage 'export' -Version '2.0' -Command { Export-AppVersion @export -Force }

    Set-WorkloadStage -Demo $Demo -Name 'uninstall'
    $null = Uninstall-VmNode -Node $Demo.VmNodes -RemoveState -Force 6>&1 | Write-PlanNote -Demo $Demo
    Wait-Workload -Demo $Demo -Requests $script:StageRequests
    Write-Done -Demo $Demo 'VersionManager is uninstalled, and the clients are still being served'
    Restart-DemoHost -Demo $Demo -Stage 'second reboot'
    # MariaDB returns to its unit.
    if ($Demo.Application -eq 'mariadb') { return }
    $states = Invoke-VmTestbedCommand $Demo.Hosts "systemctl start $Unit 2>/dev/null; systemctl is-active $Unit" -AllowFailure
    if ($states -contains 'active') { throw "$Unit could be started, although its data is out of date." }
}

function Invoke-DemoHandover {
    param([pscustomobject] $Demo, [string] $Stage, [version] $Version, [scriptblock] $Command)
    $before = "$(Invoke-Driver -Demo $Demo -Step GetInode)"
    Set-WorkloadStage -Demo $Demo -Name $Stage -Switches 1
    $output = Invoke-Driver -Demo $Demo -Step InvokeHandover -With @{ Command = $Command } 6>&1
    $output | Write-PlanNote -Demo $Demo
    Complete-DemoStage -Demo $Demo -Stage $Stage -Version $Version
    $after = "$(Invoke-Driver -Demo $Demo -Step GetInode)"
    if ($after -ne $before) { throw "The $Stage copied the data: its inodes were '$before' and are now '$after'." }
    $handovers = $output | Where-Object { $_ -isnot [Management.Automation.InformationRecord] }
    $pause = [math]::Round(($handovers.Pause | Sort-Object -Bottom 1).TotalMilliseconds, 1)
    Write-Done -Demo $Demo "The $Stage paused clients for $pause ms; the data, its inodes and the settings are unchanged"
    [pscustomobject]@{ Handover = $Stage; Version = "$Version"; PauseMs = $pause }
}

function Restart-DemoHost {
    param([pscustomobject] $Demo, [string] $Stage)
    Set-WorkloadStage -Demo $Demo -Name $Stage -Faults
    foreach ($number in 1..$Demo.Nodes) { Restart-TestbedNode -Testbed $Demo.Testbed -Node "n$number" }
    Wait-Workload -Demo $Demo
    Complete-DemoStage -Demo $Demo -Stage $Stage -Version '2.0'
    Write-Done -Demo $Demo "After the $Stage, 2.0 serves again by itself; the data and the settings are unchanged"
}
