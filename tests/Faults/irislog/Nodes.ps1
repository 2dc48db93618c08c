# The state of IrisLog's versions on the nodes.

# Whether every node runs a version, has migrated its state to it, and sends it what has no version header.
function Test-FleetRunning {
    param($Fleet, [version] $Version)
    foreach ($node in $Fleet.Demo.Hosts) {
        $state = Get-NodeVersion -Node $node | Where-Object version -EQ "$Version"
        if (-not ($state -and $state.state -eq 'Running' -and $state.isDefault)) { return $false }
    }
    $true
}

# Whether no node's reads prefer an older version to this one; one that was undone is out of the question.
function Test-FleetRead {
    param($Fleet, [version] $Version)
    foreach ($node in $Fleet.Demo.Hosts) {
        $routes = Get-NodeAnswer -Node $node -Path '/v1/gateways/irislog'
        if (-not $routes) { return $false }
        if ($routes.Body.versions | Where-Object { $_.version -eq "$Version" -and $_.behind }) { return $false }
    }
    $true
}

# Whether a version is in a state on every node.
function Test-FleetState {
    param($Fleet, [version] $Version, [string] $State)
    foreach ($node in $Fleet.Demo.Hosts) {
        $found = Get-NodeVersion -Node $node | Where-Object version -EQ "$Version"
        if (-not ($found -and $found.state -eq $State)) { return $false }
    }
    $true
}

# Waits until an upgrade has come to a step on a node, or ended before.
function Wait-UpgradeStep {
    param($Fleet, $Node, [version] $Version, [string] $Step)
    $deadline = (Get-Date).AddSeconds(10)
    while ((Get-Date) -lt $deadline) {
        $answer = Get-NodeAnswer -Node $Node -Path "/v1/upgrades?application=irislog&version=$Version"
        $upgrade = if ($answer -and $answer.Status -eq 200) { $answer.Body.items | Select-Object -First 1 }
        if ($upgrade -and ($upgrade.steps | Where-Object step -EQ $Step).state -ne 'Pending') { return }
    }
}
