# Controls the workload process (workload.py) and checks its history.

# Orders per client between two operations.
$script:StageOrders = 3

# Starts the clients, and waits until version 1.0 has served each of them.
function Start-WebWorkload {
    param(
        [pscustomobject] $Demo,
        # Each client's mean wait between orders.
        [int] $IntervalMilliseconds = 100
    )
    $Demo.Client = @{ Process = Start-DemoPython -Arguments 'web.workload' }
    $endpoints = foreach ($node in $Demo.Hosts) {
        @{ address = $node.Address; port = 8080; password = $Demo.Driver['Password'] ?? '' }
        if ($Demo.Driver['Https']) { @{ address = $node.Address } + $Demo.Driver.Https }
    }
    Send-WorkloadCommand -Demo $Demo -Command @{
        application = $Demo.Application; endpoints = @($endpoints); stage = @{ name = 'before'; version = '1.0' }
        history = Get-HistoryPath -Demo $Demo; interval = $IntervalMilliseconds / 1000
    }
    Wait-Workload -Demo $Demo -Requests $script:StageOrders
}

# Runs an operation as a stage of the history.
function Invoke-WebStage {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [pscustomobject] $Demo,
        [string] $Name,
        # The version that must serve all new requests afterwards.
        [string] $Version,
        # What clients may see meanwhile: no error, one disconnect of each long-lived stream, or any errors.
        [ValidateSet('nothing', 'disconnect', 'errors')] [string] $Tolerate = 'nothing',
        [Parameter(Position = 0)] [scriptblock] $Operation
    )
    Send-WorkloadCommand -Demo $Demo -Command @{ command = 'stage'; stage = @{ name = $Name; tolerate = $Tolerate } }
    & $Operation
    # A client notices a closed connection only at its next request.
    if ($Tolerate -ne 'nothing') { Wait-Workload -Demo $Demo -Requests 2 }
    Send-WorkloadCommand -Demo $Demo -Command @{ command = 'stage'; stage = @{ name = "after $Name"; version = $Version } }
    Wait-Workload -Demo $Demo -Requests $script:StageOrders
}

# Lets the clients finish their orders.
function Stop-WebWorkload {
    param([pscustomobject] $Demo)
    $process = $Demo.Client.Process
    $process.StandardInput.Close()
    Wait-Condition -Demo $Demo -What 'the workload has exited' -Condition { $process.HasExited }
    if ($process.ExitCode -ne 0) { throw "The workload exited with status $($process.ExitCode). See its error above." }
    $process.Dispose()
    $Demo.Client = $null
}

# Compares the history with the stored items, and returns the checker's report: Acknowledged, Stages and Violations.
function Get-WebReport {
    param([pscustomobject] $Demo, [string[]] $Stored)
    $path = Join-Path $Demo.Folder 'stored.log'
    Set-Content $path $Stored
    Invoke-DemoPython web.checker (Get-HistoryPath -Demo $Demo) $path | ConvertFrom-Json
}
