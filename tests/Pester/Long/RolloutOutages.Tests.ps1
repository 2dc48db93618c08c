# Rollouts whose shell or nodes disappear. The tests wait for real leases and timeouts, and build on each other.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes = $fleet.Nodes
    $quick = @{ Node = $nodes; ObserveSec = 0; MinimumSample = 0 }
    $fleet.Hosts | Export-Clixml "$TestDrive/hosts.xml"
    $shells = [Collections.Generic.List[Diagnostics.Process]]::new()

    function New-Echo([string] $Version) {
        New-TestRelease staged-echo $Version -With @{ Start = 'run.sh'; Strategy = 'Single'; Port = 'tcp/7624' }
    }

    function Get-Rollout { Get-AppRollout staged-echo -Node $nodes[0] }

    # Runs a rollout with a gate script in another process.
    function Start-Shell([string] $Version, [string] $Gate) {
        $script = @"
Import-Module '$((Get-Module VersionManager).ModuleBase)'
Set-Location '$TestDrive'
Import-Clixml hosts.xml | Connect-VmNode | Invoke-AppUpgrade '$(New-Echo $Version)' -ObserveSec 0 -Gate { $Gate }
"@
        # A suite that runs in the background inherits an ignored SIGINT.
        $arguments = '--default-signal=INT', (Join-Path $PSHOME pwsh), '-NoProfile', '-Command', $script
        $shells.Add([Diagnostics.Process]::Start('env', [string[]]$arguments))
        $shells[-1]
    }

    $null = Invoke-AppUpgrade (New-Echo '1.0') @quick
}

AfterAll {
    $shells | ForEach-Object { $_.Kill() }
    if ((Get-Rollout).State -ne 'Completed') { $nodes | Stop-AppRollout staged-echo -Force }
    Get-AppVersion staged-echo -Node $nodes | Where-Object State -NE Obsolete |
        Stop-AppVersion -Force -Accept Access, Loss, WrongResult -DrainSec 0
}

Describe 'A rollout' -Tag Long {
    It 'is locked, and is finished by another shell after SIG<Signal>' -ForEach @(
        @{ Signal = 'INT'; Version = '2.0' }
        @{ Signal = 'KILL'; Version = '3.0' }
    ) {
        $shell = Start-Shell $Version "New-Item $Signal; Start-Sleep 600"
        Wait-Until { Test-Path "$TestDrive/$Signal" } -Because 'the gate runs'
        { $nodes | Resume-AppRollout staged-echo } | Should -Throw "*process $($shell.Id)*" -ErrorId 'RolloutLocked,*'

        sh -c "kill -$Signal $($shell.Id)"
        Wait-Until { $shell.HasExited } -Because 'the signal ends the shell'

        ($nodes | Resume-AppRollout staged-echo -Gate { $true }).Nodes.Active | Should -Be $Version, $Version, $Version
    }

    It 'is stopped while a node is silent, which follows later' {
        { Invoke-AppUpgrade (New-Echo '4.0') @quick -Canary 3 -RequireApproval -ApprovalTimeoutSec 0 } |
            Should -Throw -ErrorId 'RolloutPaused,*'
        $daemon = [int](Invoke-TestNode 2 "pgrep -f '^/usr/local/bin/vmproxy serve'")
        $null = Invoke-TestNode 2 "kill -STOP $daemon"
        try { ($nodes | Stop-AppRollout staged-echo -Force).Nodes[0, 1].Active | Should -Be '3.0', '3.0' }
        finally { $null = Invoke-TestNode 2 "kill -CONT $daemon" }

        Wait-Until { (Get-AppVersion staged-echo 4.0 -Node $nodes[2]).State -eq 'Withdrawn' } -Because 'its peers tell it'
    }

    It 'completes without a dead node within the budget, and retires nothing until it is back' {
        $outage = { if ($_.Phase -eq 'Canary') { Stop-TestNode 2 } }
        try {
            { Invoke-AppUpgrade (New-Echo '4.0') @quick -Gate $outage -FailureBudget 1 -Retire } |
                Should -Throw "*not retired*$($nodes[2])*"
        }
        finally { Restore-TestNode 2 }
        Wait-Until { (Get-AppVersion staged-echo 4.0 -Node $nodes[2]).IsDefault } -Because 'it catches up'

        ($nodes | Resume-AppRollout staged-echo).Message | Should -BeLike '*Retired: 1.0, 2.0, 3.0.'
        (Get-VmGuest staged-echo -Node $nodes).Version | Should -Be '4.0', '4.0', '4.0'
    }
}
