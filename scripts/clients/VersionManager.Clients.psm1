# Starts and stops the workload process (workload/__main__.py), and checks its history. README.md describes both.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')
$script:Python = Join-Path $PSScriptRoot 'python.sh'

# Runs a Python module and returns its output. It has no param block: PowerShell would bind the module's options.
function Invoke-DemoPython {
    Invoke-Tool $script:Python @args
}

# Starts a Python module with pipes for its standard input and output, and returns the process.
function Start-DemoPython {
    param([string[]] $Arguments)
    $start = [Diagnostics.ProcessStartInfo]::new($script:Python, $Arguments)
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
    [Diagnostics.Process]::Start($start)
}

# Starts the clients in the stage 'before'.
function Start-Workload {
    param(
        [pscustomobject] $Demo,
        # The fields of client.py's Endpoint.
        [hashtable[]] $Endpoint,
        # Classes in adapters/, as MODULE.CLASS. Each runs against every endpoint.
        [string[]] $Adapter = ($Endpoint[0]['options'] ?? @{})['adapter'] ??
        "$($Demo.PSObject.Properties['Recipe']?.Value ?? $Demo.Application).Store",
        # The version that must serve all requests at first.
        [string] $Version,
        # Each client's mean wait between requests.
        [int] $IntervalMilliseconds = 20,
        # A longer wait outside Wait-Workload, to save CPU time in a long step. Clients that keep their connection wait a fifth.
        [int] $IdleMilliseconds,
        [int] $RequestTimeoutSeconds = 60,
        [int] $FirstOrder = 1
    )
    $Demo.Client = @{ Process = Start-DemoPython -Arguments 'clients.workload' }
    Send-WorkloadCommand -Demo $Demo -Command @{
        adapters = $Adapter; endpoints = $Endpoint; history = Get-HistoryPath -Demo $Demo
        interval = $IntervalMilliseconds / 1000; idle = $IdleMilliseconds / 1000
        timeout = $RequestTimeoutSeconds; first_order = $FirstOrder
    }
    Set-WorkloadStage -Demo $Demo -Name 'before' -Version $Version
}

function Get-HistoryPath {
    param([pscustomobject] $Demo)
    Join-Path $Demo.Folder 'history.jsonl'
}

function Send-WorkloadCommand {
    param([pscustomobject] $Demo, [hashtable] $Command)
    $process = $Demo.Client.Process
    $process.StandardInput.WriteLine((ConvertTo-Json $Command -Depth 5 -Compress))
    $response = $process.StandardOutput.ReadLineAsync()
    # Short waits let Ctrl-C through.
    while (-not $response.Wait(200)) { continue }
    if ($null -eq $response.Result) { throw 'The workload exited unexpectedly. See its error above.' }
    $problems = @(ConvertFrom-Json $response.Result)
    if ($problems) { throw "Clients are not being served: $($problems -join '; ')" }
}

# Starts a stage of the history. history.py's Stage describes the rules. Clients that were suspended continue.
function Set-WorkloadStage {
    param([pscustomobject] $Demo, [string] $Name, [int] $Switches = 0, [switch] $Faults, [switch] $Stops, [string] $Version)
    Send-WorkloadCommand -Demo $Demo -Command @{
        command = 'stage'; name = $Name; switches = $Switches; faults = [bool]$Faults; stops = [bool]$Stops
        version = $Version ? $Version : $null
    }
}

# Waits until every client has completed this many more requests in a row. The default is one round of workload/mix.py.
function Wait-Workload {
    param([pscustomobject] $Demo, [int] $Requests = 11)
    Send-WorkloadCommand -Demo $Demo -Command @{ command = 'wait'; count = $Requests; timeout = $Demo.TimeoutSeconds }
}

# Lets the clients finish their requests. They send no more until the next stage, and by default keep their connections.
function Suspend-Workload {
    param([pscustomobject] $Demo, [switch] $Disconnect)
    Send-WorkloadCommand -Demo $Demo -Command @{ command = 'stop'; disconnect = [bool]$Disconnect }
}

# Suspends the clients, reads all writes back, and returns the checker's report on the history so far: Stages and Violations.
function Get-WorkloadReport {
    param(
        [pscustomobject] $Demo,
        # For clients that place orders: returns @{ Store; Items } for each copy of a store, with duplicates.
        [scriptblock] $Stored = {},
        # All stores must switch together.
        [switch] $Clustered
    )
    Suspend-Workload -Demo $Demo
    $found = @(& $Stored | ForEach-Object { @{ store = $_.Store; items = [int[]]@($_.Items) } })
    Send-WorkloadCommand -Demo $Demo -Command @{ command = 'audit'; stored = $found }
    $report = & $script:Python clients.checker (Get-HistoryPath -Demo $Demo) @(if ($Clustered) { '--clustered' })
    if (-not $report) { throw "The history checker exited with status $LASTEXITCODE. See its error above." }
    $report | ConvertFrom-Json
}

# Returns the last report, and lets the workload process exit.
function Complete-Workload {
    param([pscustomobject] $Demo, [scriptblock] $Stored = {}, [switch] $Clustered)
    Get-WorkloadReport -Demo $Demo -Stored $Stored -Clustered:$Clustered
    $process = $Demo.Client.Process
    $process.StandardInput.Close()
    if (-not $process.WaitForExit(1000 * $Demo.TimeoutSeconds)) { throw 'The workload does not exit.' }
    if ($process.ExitCode -ne 0) { throw "The workload exited with status $($process.ExitCode). See its error above." }
    $process.Dispose()
    $Demo.Client = $null
}

# Returns the clients' requests so far, as hashtables with the fields of history.py's Operation. Suspend the clients first.
function Get-WorkloadRequest {
    param([pscustomobject] $Demo)
    $lines = [IO.File]::ReadAllLines((Get-HistoryPath -Demo $Demo))
    (ConvertFrom-Json "[$($lines -join ',')]" -AsHashtable).Where({ $_['mode'] -notin $null, 'audit' })
}

# Throws if the checker's report has violations.
function Assert-History {
    param([pscustomobject] $Report)
    $found = @($Report.Violations | ForEach-Object { "$($_.Total) x $($_.Kind), such as $($_.Examples[0])." })
    if ($found) { throw "The history check failed:`n$($found -join "`n")" }
}
