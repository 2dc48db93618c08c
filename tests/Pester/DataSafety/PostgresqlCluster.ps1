# A replicated topology of the PostgreSQL demo, with its clients. The functions use the caller's $demo.

Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
Import-Module (Get-RepositoryScript 'demo/VersionManager.Demo.psm1')
Import-Module (Get-RepositoryScript 'clients/VersionManager.Clients.psm1')
Import-Module (Get-RepositoryScript 'cutover/VersionManager.Cutover.psm1')
Import-Module (Get-BuiltFile 'module/VersionManager/VersionManager.psd1')

function New-ClusterDemo([string] $Topology, [int] $Nodes, [string[]] $Programs) {
    $out = Convert-Path (Join-Path $PSScriptRoot '../../../out')
    $demo = New-Demo -Application postgresql -Nodes $Nodes -TimeoutSeconds 240 -Artifacts $out -Testbed "$Topology-$PID"
    $demo.Driver = @{ Topology = $Topology; Imports = $true; Programs = @{ '1.0' = $Programs[0]; '2.0' = $Programs[1] } }
    $demo.Driver.QuickLogins = $true
    $demo
}

function Close-ClusterDemo {
    # After a failed start, an error here would hide the cause.
    if (-not $demo) { return }
    if ($demo.Driver['Load']) { $demo.Driver.Load.Kill($true) }
    try { $null = Save-DemoEvidence $demo "test-results/postgresql-$($demo.Driver.Topology)" }
    finally { Close-Demo -Demo $demo }
}

# The superuser at a host's address, for Invoke-Sql.
function Get-Client([pscustomobject] $At = $demo.Driver.Primary) {
    $password = $demo.Driver.Password.Replace("'", "'\''")
    $psql = "$($demo.Driver.Programs['2.0'])/psql -XAtq -v ON_ERROR_STOP=1 -h $($At.Address) -p 5432 -U postgres shop"
    @{ Command = "PGCONNECT_TIMEOUT=60 PGPASSWORD='$password' $psql" }
}

# The recorded clients run only during the step, in which each may lose its connection once.
function Invoke-UnderClients([string] $Stage, [scriptblock] $Step = {}) {
    if (-not $demo.Client) {
        Start-Workload -Demo $demo -Endpoint (Get-CutoverEndpoint $demo) -IdleMilliseconds 800 -RequestTimeoutSeconds 240
        Wait-Workload -Demo $demo
    }
    try {
        Set-WorkloadStage -Demo $demo -Name $Stage -Switches 1
        Wait-Workload -Demo $demo -Requests 4
        $null = & $Step 6>$null
        Set-WorkloadStage -Demo $demo -Name "after $Stage"
        Wait-Workload -Demo $demo
    }
    finally { Suspend-Workload -Demo $demo -Disconnect }
}

function Wait-Switch([version] $Version) {
    Write-Done -Demo $demo "The switch to $Version paused clients for $((Get-LastPause $demo $Version).PauseMs) ms"
    Wait-Condition -Demo $demo -What 'the switch is cleaned up' -Condition {
        (Get-AppTraffic postgresql -Node $demo.VmNodes -WarningAction Ignore).Cutover.State -notcontains 'Running'
    }
}

function Wait-RollbackReady {
    Wait-Condition -Demo $demo -What 'the rollback is ready' -Condition {
        @(Get-AppTraffic postgresql -Node $demo.VmNodes -WarningAction Ignore | Where-Object RollbackReady).Count -eq $demo.Nodes
    }
}
