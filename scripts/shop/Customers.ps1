# Runs customer.sh against each node, and checks its responses and the stored orders. The checks share no code with the shop.

function Start-Customer {
    param([pscustomobject] $Demo, [int] $Pause)
    $Demo.Driver.Customers = @(foreach ($node in $Demo.Hosts) {
            $log = (New-Item (Join-Path $Demo.Folder "customer-$($node.Name).log")).FullName
            [string[]] $arguments = $node.Address, $log, (Join-Path $Demo.Folder 'stop'), [math]::Max(1, $Pause)
            $process = [Diagnostics.Process]::Start((Join-Path $PSScriptRoot 'customer.sh'), $arguments)
            $orders = [Collections.Generic.HashSet[int]]::new()
            @{ Node = $node.Name; Log = $log; Process = $process; Checked = 0; Orders = $orders }
        })
    Wait-Customer -Demo $Demo -Orders 25
}

# Lets the customers finish their orders.
function Stop-Customer {
    param([pscustomobject] $Demo)
    foreach ($customer in $Demo.Driver['Customers']) {
        $null = New-Item (Join-Path $Demo.Folder 'stop') -Force
        if (-not $customer.Process.WaitForExit(60000)) { $customer.Process.Kill($true) }
    }
}

# Waits until each customer has placed this many further orders.
function Wait-Customer {
    param([pscustomobject] $Demo, [int] $Orders)
    $targets = $Demo.Driver.Customers | ForEach-Object { @{ Customer = $_; Lines = (Read-CustomerLog $_).Count + 2 * $Orders } }
    Wait-Condition -Demo $Demo -What "each customer has placed $Orders orders" -Condition {
        -not ($targets | Where-Object { (Read-CustomerLog $_.Customer).Count -lt $_.Lines })
    }
}

# The complete lines.
function Read-CustomerLog {
    param([hashtable] $Customer)
    $text = [IO.File]::ReadAllText($Customer.Log)
    , $text.Substring(0, $text.LastIndexOf("`n") + 1).Split("`n", [StringSplitOptions]::RemoveEmptyEntries)
}

# Checks the responses since the last call, and then all orders in the database of the version that has the clients.
function Measure-ShopStage {
    param([pscustomobject] $Demo, [string] $Stage, [version] $Active)
    $result = [pscustomobject]@{
        Stage = $Stage; Responses = 0; Failed = 0; WrongResponses = 0; Versions = @(); LostOrders = 0; WrongOrders = @()
    }
    foreach ($customer in $Demo.Driver.Customers) {
        $lines = @((Read-CustomerLog $customer) | Select-Object -Skip $customer.Checked)
        $customer.Checked += $lines.Count
        $result.Responses += $lines.Count
        foreach ($line in $lines) {
            $body, $status, $version, $null, $url = $line.Split("`t")
            if ($status -ne '200') { $result.Failed++; continue }
            $number = [int] $url.Split('/')[-1]
            $null = $customer.Orders.Add($number)
            if ($version -notin $result.Versions) { $result.Versions += $version }
            if (-not (Test-ShopOrder $number (ConvertFrom-Json $body))) { $result.WrongResponses++ }
        }
        $stored = Get-StoredOrder -Node $customer.Node -Version $Active
        $missing = [Collections.Generic.HashSet[int]]::new($customer.Orders)
        foreach ($order in $stored) {
            $null = $missing.Remove($order.number)
            if (Test-ShopOrder $order.number $order) { continue }
            $result.WrongOrders += "$($customer.Node) /orders/$($order.number)"
        }
        $result.LostOrders += $missing.Count
    }
    $result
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
