# etcd coordinates rollouts and cutovers of Redis on three nodes while clients write. The tests build on each other.

Describe 'The etcd coordinator' -Tag Recipes {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        . (Join-Path $PSScriptRoot 'CoordinatorEtcd.ps1')
        $fleet = Get-TestFleet
        $nodes = $fleet.Nodes
        $port = 7478
        $writers = [Collections.Generic.List[Diagnostics.Process]]::new()
        $etcd = New-CoordinatorEtcd $fleet.Hosts $TestDrive
        Start-CoordinatorEtcd $etcd
        Enable-CoordinatorAccessControl $etcd

        function Install-Coordinator([string[]] $Node, [hashtable] $With = @{}) {
            $settings = @{ CoordinatorCA = "$TestDrive/ca.pem"; CoordinatorCertificate = "$TestDrive/vmproxy.pem" }
            $settings += @{ CoordinatorKey = "$TestDrive/vmproxy.key"; DaemonPath = Get-BuiltFile 'vmproxy/vmproxy' }
            foreach ($name in $With.Keys) { $settings[$name] = $With[$name] }
            Install-VmNode $Node -Coordinator $etcd.Endpoints @settings
        }

        function New-Ledger([string] $Version) {
            $with = @{ Recipe = 'redis'; Port = "tcp/$port"; Clustered = $true; MigrationStart = 'Manual' }
            New-TestRelease -Application ledger -Version $Version -Files @{ 'redis.conf' = "port $port`n" } -With $with
        }

        # Waits for another acknowledged write on each node, then checks that the version has all of them.
        function Assert-Ledger([version] $Version, [int[]] $Member = 0..2) {
            foreach ($node in $fleet.Hosts[$Member]) {
                $file = "$TestDrive/$($node.Name).acknowledged"
                $before = @(Get-Content $file).Count
                Wait-Until { @(Get-Content $file).Count -gt $before + 1 } -Because "$($node.Name) serves" -TimeoutSeconds 90
                $acknowledged = [Collections.Generic.HashSet[string]][string[]](Get-Content $file)
                $acknowledged.ExceptWith([string[]](& redis-cli -h $node.Address -p $port smembers ledger))
                $acknowledged.Count | Should -Be 0 -Because 'no acknowledged write may be missing'
                (Get-AppTraffic ledger -Node $node.Name).Active | Should -Be $Version
            }
        }

        # Starts a cutover that the first node coordinates, and runs the fault while one node's disk write is blocked.
        function Start-FaultySwitch([version] $Version, [int] $Held, [string] $Phase, [scriptblock] $Fault) {
            Wait-Until -Because 'the fleet is idle' -TimeoutSeconds 90 {
                @(Get-AppVersion ledger -Node $nodes | Where-Object State -EQ Running).Count -eq 6 -and
                'Running' -notin (Get-AppTraffic ledger -Node $nodes).Cutover.State
            }
            $marker = "$TestDrive/$(New-Guid)"
            $state = "$($fleet.Hosts[$Held].Folder)/var/lib/vmproxy/state/versions.json"
            [string[]] $arguments = (Get-RepositoryFile 'tests/Faults/hold_write.py'), $Phase, $state, $marker
            $start = [Diagnostics.ProcessStartInfo]::new('python3', $arguments)
            $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
            $gate = [Diagnostics.Process]::Start($start)
            try {
                $gate.StandardOutput.ReadLine() | Should -Be 'armed'
                Start-InSession -ArgumentList $Version, $nodes {
                    param($version, $nodes) $nodes | Switch-AppVersion ledger $version -MaxPause 30s -Confirm:$false
                }
                Wait-Until { Test-Path $marker } -Because "the cutover reaches $Phase" -TimeoutSeconds 90
                & $Fault
            }
            finally { $gate.Kill() }
        }
    }

    AfterAll {
        foreach ($writer in $writers) { $writer.Kill($true) }
        if ($etcd) { Stop-CoordinatorEtcd $etcd }
        Remove-TestFleet
    }

    It 'is refused with <Fault>, and the daemon keeps running' -ForEach @(
        @{ Fault = 'another CA'; With = { @{ CoordinatorCA = "$TestDrive/root.pem" } }; Message = '*is not trusted*' }
        @{ Fault = 'a forbidden prefix'; With = { @{ CoordinatorPrefix = '/other' } }; Message = '*Permission denied*/other/*' }
    ) {
        $failure = Assert-OneError InstallFailed Install-VmNode { Install-Coordinator $nodes[0] (& $With) } -PassThru
        "$failure" | Should -BeLike $Message
        (Get-VmNode $nodes[0]).Coordinator | Should -BeNullOrEmpty
    }

    It 'must be the same on all nodes of a rollout' {
        Publish-TestVersion -Path (New-Ledger 1.0) -Application ledger -Version 1.0
        foreach ($node in $fleet.Hosts) {
            $file = New-Item "$TestDrive/$($node.Name).acknowledged"
            [string[]] $arguments = "$PSScriptRoot/ledger-writer.sh", $node.Address, $port, $file
            $writers.Add([Diagnostics.Process]::Start('bash', $arguments))
        }
        (Install-Coordinator $nodes[0]).Action | Should -Be Configured
        { Invoke-AppUpgrade (New-Ledger 2.0) -Node $nodes -WhatIf } | Should -Throw '*different coordinator settings*'
    }

    It 'is installed once, with files that only root can read' {
        (Install-Coordinator $nodes | Sort-Object Node).Action | Should -Be Unchanged, Configured, Configured
        ($nodes | Test-VmNode | Where-Object Check -EQ Coordinator).Passed | Should -Be (@($true) * 9)
        Invoke-TestNode 0 'stat -c %a /etc/vmproxy/coordinator/* | xargs' | Should -Be '600 600'
    }

    It 'holds a rollout without a quorum, while clients go on' {
        $outage = { Stop-CoordinatorEtcd $etcd @($etcd.Processes.Keys | Where-Object { $_ -gt 0 }); $true }
        { Invoke-AppUpgrade (New-Ledger 2.0) -Node $nodes -Gate $outage -MaxPause 30s -Confirm:$false } |
            Should -Throw '*etcd*no quorum*' -ErrorId 'RolloutInterrupted*'
        Assert-Ledger 1.0
    }

    It 'completes that rollout although the leader is killed' {
        Start-CoordinatorEtcd $etcd
        $kill = { if ($etcd.Processes.Count -eq 3) { Stop-CoordinatorEtcd $etcd (Get-CoordinatorLeader $etcd) }; $true }
        (Resume-AppRollout ledger -Node $nodes -Gate $kill -Confirm:$false).State | Should -Be Completed
        $etcd.Processes.Count | Should -Be 2
        Assert-Ledger 2.0
    }

    It 'lets the others abort when the coordinating node dies before the decision' {
        Start-CoordinatorEtcd $etcd
        $switch = Start-FaultySwitch -Version 1.0 -Held 2 -Phase prepare -Fault { Stop-TestNode 0 }
        Assert-Ledger 2.0 -Member 1, 2
        $switch.Result().Errors.Exception.Kind | Should -Be CutoverAborted
        Invoke-CoordinatorEtcd $etcd 'get --prefix /vmproxy/cutovers/ --print-value-only' | Should -BeLike '* aborted *'

        Restore-TestNode 0
        Assert-Ledger 2.0
    }

    It 'lets the others commit when it dies, with its etcd member, before it has saved or sent the decision' {
        $switch = Start-FaultySwitch -Version 1.0 -Held 0 -Phase commit -Fault { Stop-CoordinatorEtcd $etcd 0; Stop-TestNode 0 }
        Assert-Ledger 1.0 -Member 1, 2

        Restore-TestNode 0
        Assert-Ledger 1.0
        $switch.Result().Errors | Where-Object { $_.Exception.Kind -ne 'ClientsPaused' } | Should -BeNullOrEmpty
        (Invoke-CoordinatorEtcd $etcd 'get --prefix / --keys-only') -like '/*' |
            Should -Be "/vmproxy/cutovers/ledger/$($fleet.Hosts[0].Address)", '/vmproxy/rollouts/ledger'
    }

    It 'can be removed when it is lost during a decision, which the operator then commits' {
        $switch = Start-FaultySwitch -Version 2.0 -Held 2 -Phase prepare -Fault { Stop-CoordinatorEtcd $etcd }
        Wait-Until { (Get-AppTraffic ledger -Node $nodes[0]).Reason -like '*-NoCoordinator*' } -Because 'the status has a remedy'

        $null = $nodes | Install-VmNode -NoCoordinator -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
        $null = $nodes | Switch-AppVersion ledger 2.0 -Confirm:$false
        $null = $switch.Result()
        Assert-Ledger 2.0
        Invoke-TestNode 0 'ls /etc/vmproxy/coordinator' | Should -BeNullOrEmpty
    }
}
