# The clients of the web applications, and the stages of their history.

# Orders per client between two operations.
$script:StageOrders = 3

$script:Adapters = @{
    django = 'web.Django'
    nodejs = 'web.Express', 'web.SlowExpress', 'websocket.Orders'
    grpc   = 'grpc.Unary', 'grpc.ClientStream', 'grpc.ServerStream', 'grpc.BidirectionalStream'
    nginx  = 'web.Nginx', 'web.DirectNginx'
}

# Starts the clients, and waits until version 1.0 has served each of them.
function Start-WebWorkload {
    param([pscustomobject] $Demo, [int] $IntervalMilliseconds = 100)
    $endpoints = foreach ($node in $Demo.Hosts) {
        $shop = @{ address = $node.Address; store = 'shop' }
        $shop + @{ port = 8080; options = @{ password = $Demo.Driver['Password'] ?? '' } }
        if ($Demo.Driver['Https']) { $shop + $Demo.Driver.Https }
    }
    Start-Workload -Demo $Demo -Endpoint $endpoints -Adapter $script:Adapters[$Demo.Application] -Version '1.0' `
        -IntervalMilliseconds $IntervalMilliseconds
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
    Set-WorkloadStage -Demo $Demo -Name $Name -Stops:($Tolerate -eq 'disconnect') -Faults:($Tolerate -eq 'errors')
    & $Operation
    # A client notices a closed connection only at its next request.
    if ($Tolerate -ne 'nothing') { Wait-Workload -Demo $Demo -Requests 2 }
    Set-WorkloadStage -Demo $Demo -Name "after $Name" -Version $Version
    Wait-Workload -Demo $Demo -Requests $script:StageOrders
}

# Stops the clients, compares their history with the stored items, and returns Acknowledged, Stages and Violations.
function Complete-WebWorkload {
    param([pscustomobject] $Demo, [scriptblock] $GetItems)
    $report = Complete-Workload -Demo $Demo -Stored { @{ Store = 'shop'; Items = & $GetItems } }
    $stages = foreach ($stage in $report.Stages) {
        [pscustomobject]@{
            Stage = $stage.Stage; Orders = $stage.Requests; Failed = $stage.Errors - $stage.Disconnects
            Disconnects = $stage.Disconnects; SlowestMs = [int]$stage.SlowestMs; Versions = @($stage.Servers | Sort-Object)
        }
    }
    $acknowledged = [int]($report.Stages | Measure-Object Writes -Sum).Sum
    [pscustomobject]@{ Acknowledged = $acknowledged; Stages = $stages; Violations = $report.Violations }
}
