# The steps of a run.

function Invoke-CompatibilityRun {
    param([string] $Earlier, [string] $Artifacts, [int] $MixedSeconds, [int] $TimeoutSeconds, [int] $Nodes = 3)
    foreach ($file in 'vmproxy/vmproxy', 'vmproxy/vmgateway') {
        if (-not (Test-Path -LiteralPath "$Earlier/$file")) { throw "'$Earlier' is not a build: it has no $file." }
    }
    $run = New-Demo -Application sourcerouter -Nodes $Nodes -TimeoutSeconds $TimeoutSeconds -Artifacts $Artifacts `
        -Testbed "compat-$PID"
    $run | Add-Member @{
        Earlier = $Earlier; HasModule = Test-Path -LiteralPath "$Earlier/module"
        Loads = @{}; ClusterKeys = [Collections.Generic.List[string]]::new()
    }
    $usersKey, $env:VM_FLEET_KEY = $env:VM_FLEET_KEY, "$($run.Folder)/fleet.pem"
    try {
        Start-EarlierFleet $run
        Update-Fleet -Run $run -MixedSeconds $MixedSeconds
        Update-Application $run
        "Passed: every guest kept its process id, no request failed, and every acknowledged write is present."
    }
    catch {
        Write-Warning "The logs and state files are in $(Save-DemoEvidence $run "compat/failed/$($run.Testbed)")."
        throw
    }
    finally {
        $env:VM_FLEET_KEY = $usersKey
        $run.Loads.Values | Where-Object Client | ForEach-Object { $_.Client.Process.Kill() }
        Close-Demo -Demo $run
    }
}

function Start-EarlierFleet {
    param([psobject] $Run)
    Import-Module (Get-DemoArtifact -Demo $Run -Path 'module/VersionManager')
    Start-DemoTestbed -Demo $Run
    $null = New-Item -ItemType Directory -Path $Run.Folder -Force
    Invoke-EarlierModule -Run $Run -ArgumentList "$($Run.Earlier)/vmproxy/vmproxy" -Script {
        Get-VmNode | Install-VmNode -DaemonPath $args[0]
    }
    Publish-Version -Run $Run -Application redis, sourcerouter, notes -Major 1 -WithEarlierModule
    Write-Done $Run 'The earlier build runs redis, sourcerouter and notes'
    Publish-Version -Run $Run -Application notes -Major 2
    Write-Done $Run 'This module published notes 2.0 to the earlier daemons'
    Start-Cluster $Run
    Start-Load $Run
    Wait-Load $Run
    Wait-Offload $Run
}

function Update-Fleet {
    param([psobject] $Run, [int] $MixedSeconds)
    $guests = @()
    foreach ($node in $Run.VmNodes) {
        $guests = @($guests + (Get-GuestIdentity $Run) | Sort-Object -Unique)
        $result = $node | Install-VmNode -DaemonPath (Get-DemoArtifact -Demo $Run -Path 'vmproxy/vmproxy')
        if ("$($result.Action)" -ne 'Upgraded') { throw "$node was not upgraded ($($result.Action)): the builds are the same." }
        Assert-SameGuest -Run $Run -Expected $guests
        # The duration of the load on the mixed fleet, not a wait for anything.
        Start-Sleep -Seconds $MixedSeconds
        Wait-Load $Run
        Wait-Offload $Run
        Assert-SameGuest -Run $Run -Expected $guests
        Write-Done $Run "$node runs $($node.DaemonBuild); all $($guests.Count) guests kept their process ids"
        if ($node -eq $Run.VmNodes[0]) {
            # Releases spread only among nodes with the key, which the earlier daemons get without a restart.
            $null = $Run.VmNodes | Select-Object -Skip 1 | Install-VmNode -DaemonPath "$($Run.Earlier)/vmproxy/vmproxy"
            Publish-Version -Run $Run -Application sourcerouter -Major 2 -Node $node.Name
            Write-Done $Run 'sourcerouter 2.0 spread from the new daemon to the earlier ones'
        }
        # The mixed fleet is switched by a new daemon, and by an earlier one.
        if ($node -eq $Run.VmNodes[0]) { Switch-Cluster -Run $Run -Coordinator $node }
        if ($node -eq $Run.VmNodes[-2]) { Switch-Cluster -Run $Run -Coordinator $Run.VmNodes[-1] }
        if ($node -eq $Run.VmNodes[-1] -and $Run.HasModule) { Switch-Cluster -Run $Run -Coordinator $node }
    }
    # The new daemon must also hand over without a failure.
    $null = $Run.VmNodes[0] | Install-VmNode -DaemonPath (Get-DemoArtifact -Demo $Run -Path 'vmproxy/vmproxy') -Force
    Wait-Load $Run
    Wait-Offload $Run
    Assert-SameGuest -Run $Run -Expected $guests
    $null = Assert-Written $Run
    foreach ($name in 'redis', 'notes') { Set-WorkloadStage -Demo $Run.Loads[$name] -Name 'new daemons' }
    Assert-Healthy $Run
}

function Update-Application {
    param([psobject] $Run)
    Assert-AgentUsable $Run
    Write-Done $Run 'The adopted guests run commands and migration hooks'
    Wait-Load $Run
    # Stopping Redis 1.0 closes its connections, which is no fault of the daemon's upgrade.
    Suspend-Workload -Demo $Run.Loads.redis -Disconnect
    Publish-Version -Run $Run -Application redis -Major 2
    Publish-Version -Run $Run -Application notes -Major 3 -WithEarlierModule
    Write-Done $Run 'The applications are upgraded; the earlier module published notes 3.0'
    Stop-Version -Run $Run -Application sourcerouter -Version '1.0'
    Stop-Version -Run $Run -Application redis -Version '1.0' -HasStopHook
    foreach ($version in '1.0', '2.0') { Stop-Version -Run $Run -Application notes -Version $version -HasStopHook }
    $requests = @(Stop-Lookup $Run) + (Assert-Written $Run)
    Write-Done $Run 'The old versions are stopped, and the new ones have all writes'
    $requests
}
