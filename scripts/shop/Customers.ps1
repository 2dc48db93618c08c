# One customer per node places orders and reads each back. The checks of the amounts share no code with the shop.

function Start-Customer {
    param([pscustomobject] $Demo, [int] $Pause)
    $endpoints = $Demo.Hosts | ForEach-Object { @{ address = $_.Address; port = 8080; store = $_.Name } }
    Start-Workload -Demo $Demo -Endpoint $endpoints -Adapter 'http.Shop' -IntervalMilliseconds $Pause
    Wait-Customer -Demo $Demo -Orders 25
}

# Waits until each customer has placed this many further orders.
function Wait-Customer {
    param([pscustomobject] $Demo, [int] $Orders)
    Wait-Workload -Demo $Demo -Requests (2 * $Orders)
}

# Checks the responses since the last call, and then all orders in the database of the version that has the clients.
function Measure-ShopStage {
    param([pscustomobject] $Demo, [string] $Stage, [version] $Active)
    $wrongOrders = [Collections.Generic.List[string]]::new()
    $report = Get-WorkloadReport -Demo $Demo -Stored {
        foreach ($node in $Demo.Hosts.Name) {
            $orders = Get-StoredOrder -Node $node -Version $Active
            $orders.Where({ -not (Test-ShopOrder $_.number $_) }).ForEach({ $wrongOrders.Add("$node /orders/$($_.number)") })
            @{ Store = $node; Items = $orders.number }
        }
    }
    $last = $report.Stages[-1]
    $responses = @(Get-WorkloadRequest -Demo $Demo | Select-Object -Last $last.Requests).Where({ -not $_['error'] })
    Set-WorkloadStage -Demo $Demo -Name "after $Stage"
    [pscustomobject]@{
        Stage = $Stage; Responses = $last.Requests; Failed = $last.Errors
        WrongResponses = $responses.Where({ -not (Test-ShopOrder $_.value (ConvertFrom-Json $_.response)) }).Count
        Versions = $last.Servers; LostOrders = [int]($report.Violations | Where-Object Kind -EQ 'lost write')?.Total
        WrongOrders = @($wrongOrders); Violations = $report.Violations
    }
}

function Test-ShopOrder([int] $Number, [pscustomobject] $Order) {
    $net = 1000 + $Number * 37 % 9000
    $tax = [math]::Round($net * ($Number % 100 ? 0.19d : 0.07d), [MidpointRounding]::AwayFromZero)
    $Order.number -eq $Number -and $Order.net -eq $net -and $Order.tax -eq $tax
}

# Reads SQLite's file, not the shop's interface.
function Get-StoredOrder {
    param([string] $Node, [version] $Version)
    $query = "SELECT json_group_array(json_object('number', number, 'net', net, 'tax', tax)) FROM orders"
    $program = 'import sqlite3, sys; print(sqlite3.connect("/var/lib/shop/shop.db").execute(sys.argv[1]).fetchone()[0])'
    -join (Invoke-VmGuest shop $Version -Node $Node -Command '/usr/bin/python3', '-c', $program, $query) | ConvertFrom-Json
}
