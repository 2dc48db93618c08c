# One client per node posts 25 numbered orders per second over a persistent connection.

# Runs an operation under load, checks the history against the stored orders, and returns the requests.
function Invoke-UnderLoad {
    param([pscustomobject] $Demo, [scriptblock] $Operation, [switch] $AllowErrors)
    # The logs also have the orders of earlier loads.
    $first = 1000000 * ++$Demo.Driver.Loads
    $endpoints = $Demo.Hosts | ForEach-Object { @{ address = $_.Address; port = 8080; store = $_.Name } }
    Start-Workload -Demo $Demo -Endpoint $endpoints -Adapter 'http.Rollout' -Version $Demo.Driver.Stable `
        -IntervalMilliseconds 40 -RequestTimeoutSeconds 30 -FirstOrder $first
    Wait-Workload -Demo $Demo -Requests 5
    Set-WorkloadStage -Demo $Demo -Name 'rollout' -Faults:$AllowErrors
    $null = & $Operation
    # The requests in flight still belong to the rollout.
    Wait-Workload -Demo $Demo -Requests 1
    Set-WorkloadStage -Demo $Demo -Name 'after' -Version $Demo.Driver.Stable
    Wait-Workload -Demo $Demo -Requests 5
    $report = Complete-Workload -Demo $Demo -Stored {
        foreach ($node in $Demo.Hosts) {
            [int[]] $items = @(Get-OrderLog -Node $node | ForEach-Object { [IO.File]::ReadAllLines($_) })
            @{ Store = $node.Name; Items = $items -ge $first }
        }
    }
    Assert-History -Report $report
    Get-WorkloadRequest -Demo $Demo
}
