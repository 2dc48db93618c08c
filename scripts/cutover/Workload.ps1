# Controls the workload process (workload/__main__.py) and checks its history.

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
        # Each client's mean wait between requests.
        [int] $IntervalMilliseconds = 20,
        [int] $RequestTimeoutSeconds = 60
    )
    $Demo.Client = @{ Process = Start-DemoPython -Arguments 'cutover.workload' }
    Send-WorkloadCommand -Demo $Demo -Command @{
        application = $Demo.Application; endpoints = @(Invoke-Driver -Demo $Demo -Function 'Get-*Endpoint')
        history = Get-HistoryPath -Demo $Demo; interval = $IntervalMilliseconds / 1000; timeout = $RequestTimeoutSeconds
    }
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

# Starts a stage of the history, in which the active version may change $Switches times. With -Faults, clients may see errors.
function Set-WorkloadStage {
    param([pscustomobject] $Demo, [string] $Name, [int] $Switches = 0, [switch] $Faults)
    Send-WorkloadCommand -Demo $Demo -Command @{ command = 'stage'; name = $Name; switches = $Switches; faults = [bool]$Faults }
}

# Waits until every client has completed this many more requests in a row. The default is one round of workload/mix.py.
function Wait-Workload {
    param([pscustomobject] $Demo, [int] $Requests = 11)
    Send-WorkloadCommand -Demo $Demo -Command @{ command = 'wait'; count = $Requests; timeout = $Demo.TimeoutSeconds }
}

# Stops the clients, reads all keys back, and returns the checker's report: Stages and Violations.
function Complete-Workload {
    param([pscustomobject] $Demo, [switch] $Clustered)
    Send-WorkloadCommand -Demo $Demo -Command @{ command = 'audit' }
    $Demo.Client.Process.StandardInput.Close()
    $Demo.Client.Process.WaitForExit()
    $Demo.Client.Process.Dispose()
    $Demo.Client = $null
    $report = & $script:Python cutover.checker (Get-HistoryPath -Demo $Demo) @(if ($Clustered) { '--clustered' })
    if (-not $report) { throw "The history checker exited with status $LASTEXITCODE. See its error above." }
    $report | ConvertFrom-Json
}

# Throws if the checker's report has violations.
function Assert-History {
    param([pscustomobject] $Report)
    $found = @($Report.Violations | ForEach-Object { "$($_.Total) x $($_.Kind), such as $($_.Examples[0])." })
    if ($found) { throw "The history check failed:`n$($found -join "`n")" }
}
