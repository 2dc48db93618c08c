# Cmdlets succeed only if clients are served: curl asks BusyBox's web server. The tests build on each other.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $node = $fleet.Nodes[1]
    $quick = @{ Node = $node; ObserveSec = 0; MinimumSample = 0 }
    $wait = @{ Node = $node; TimeoutSec = 120 }

    function New-Site([string] $Version, [int] $Port) {
        $files = @{ 'run.sh' = "#!/bin/sh`nexec busybox httpd -f -p 7641`n"; 'index.html' = $Version }
        $with = @{ Start = 'run.sh'; Strategy = 'Single'; Gateway = @{ listen = "tcp/$Port"; upstream = 7641 } }
        New-TestRelease unserved $Version $files $with
    }

    function Get-Served([int] $Port) { curl -fsS --noproxy '*' -m 20 "http://$($fleet.Hosts[1].Address):$Port/" }

    function Stop-Squatter { $null = Invoke-TestNode 1 'kill $(cat /run/squatter/pid); rm -r /run/squatter' -AllowFailure }

    $null = Invoke-TestNode 1 @'
mkdir /run/squatter; cd /run/squatter; echo squatter >index.html
busybox httpd -f -p 7642 </dev/null >/dev/null 2>&1 &
echo $! >pid
'@
    $null = Invoke-AppUpgrade (New-Site '1.0' 7640) @quick
}

AfterAll {
    Stop-Squatter
    Get-AppVersion unserved -Node $node | Where-Object State -NE Obsolete |
        Stop-AppVersion -Force -Accept Access, Loss, WrongResult -DrainSec 0 3>$null
}

Describe 'A version whose gateway port is taken' -Tag Integration {
    It 'fails its rollout, and the old version is not retired' {
        { Invoke-AppUpgrade (New-Site '2.0' 7642) @quick -Retire } | Should -Throw '*tcp/7642*in use*' -ErrorId 'RolloutFailed,*'

        (Get-Served 7640), (Get-Served 7642) | Should -Be '1.0', 'squatter'
        Assert-OneError UpgradeFailed Wait-AppUpgrade -PassThru { Wait-AppUpgrade unserved 2.0 @wait } |
            Should -BeLike '*unserved 2.0 was withdrawn*'
    }

    It 'is unhealthy when published, and keeps the old version from being stopped' {
        $release = New-Site '2.1' 7642
        $null = Publish-AppVersion $release -Node $node

        Assert-OneError UpgradeFailed Wait-AppUpgrade -PassThru { Wait-AppUpgrade unserved 2.1 @wait } |
            Should -BeLike '*tcp/7642*'
        $health = Get-AppHealth unserved -Node $node | Where-Object Version -EQ '2.1'
        "$($health.Health) $($health.Reason)" | Should -BeLike 'Unhealthy *tcp/7642*'
        Assert-OneError SuccessorUnhealthy Stop-AppVersion { Stop-AppVersion unserved 1.0 -Node $node -Confirm:$false }
        { Invoke-AppUpgrade $release @quick } | Should -Throw '*does not serve clients*tcp/7642*'
        (Get-AppVersion unserved 1.0 -Node $node).State | Should -Be Running
    }

    It 'serves once the port is free' {
        Stop-Squatter

        Wait-Until { (Get-AppUpgrade unserved 2.1 -Node $node).State -eq 'Succeeded' } -Because 'the gateway starts'
        Get-Served 7642 | Should -Be '2.1'
    }
}

Describe 'Wait-AppUpgrade' -Tag Integration {
    It 'fails after Undo-AppUpgrade, and Get-AppRollout agrees' {
        (Invoke-AppUpgrade (New-Site '3.0' 7642) @quick).State | Should -Be Completed
        $null = Wait-AppUpgrade unserved @wait -ErrorAction Stop

        $null = Undo-AppUpgrade unserved 3.0 -Node $node -Confirm:$false

        Get-Served 7642 | Should -Be '2.1'
        Assert-OneError UpgradeFailed Wait-AppUpgrade { Wait-AppUpgrade unserved 3.0 @wait }
        $rollout = Get-AppRollout unserved -Node $node
        $rollout.State, $rollout.Message | Should -Be RolledBack, '3.0 was rolled back after its rollout. 2.1 is active.'
    }
}
