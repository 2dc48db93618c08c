# No route leads past the fence of a cutover, and a rollback returns to the version that had the clients.

BeforeAll {
    # An application whose hooks do nothing to keep writes out of a stale version.
    function Publish-Journal([string] $Application, [string] $Version, [int] $Port, [string] $Start = 'Manual') {
        $with = @{ Start = 'run.sh', 'start'; Port = "tcp/$Port"; State = '/data'; Environment = @{ PORT = "$Port" } }
        $with += @{ Strategy = 'Cutover'; MigrationStart = $Start; CheckHook = 'check.sh' }
        $with += @{ MigrateHook = 'run.sh', 'hook'; ReverseHook = 'run.sh', 'hook' }
        $files = @{
            'run.sh'   = $journal
            'check.sh' = "#!/bin/sh`necho Ready.`necho 'warning: The limit differs.'`n"
        }
        Publish-Standby (New-TestRelease $Application $Version $files $with) $node
    }
}

Describe 'A job queue' {
    It 'loses no acknowledged job to a blocked worker, forward or back' {
        '1.0', '2.0' | ForEach-Object { Publish-Cache queue $_ 6401 $node }
        $stop = Join-Path $TestDrive stop
        $clients = Start-ThreadJob { /usr/bin/python3 -B "$using:PSScriptRoot/job_queue.py" $using:address 6401 $using:stop }
        try {
            foreach ($version in '2.0', '1.0') {
                $before = [int](redis-cli -h $address -p 6401 GET acknowledged)
                Wait-Until { [int](redis-cli -h $address -p 6401 GET acknowledged) -gt $before + 2 } -Because 'jobs flow'
                $cutover = Switch-AppVersion queue $version -Node $node -MaxPause 60s -Force
                Write-Information "Pause: $($cutover.Pause); draining: $($cutover.DrainTime)" -InformationAction Continue
            }
        }
        finally {
            $null = New-Item $stop
            $result = $clients | Receive-Job -Wait -AutoRemoveJob | ConvertFrom-Json
        }

        $result.acknowledged | Should -BeGreaterOrEqual 6
        $result.lost | Should -BeNullOrEmpty
    }
}

Describe 'A replica on another node' {
    It 'does not follow the stale server' {
        $replica = $fleet.Hosts[1].Address
        Publish-Cache follower 1.0 6402 $fleet.Nodes[0, 1]
        Publish-Cache follower 2.0 6402 $node
        redis-cli -h $replica -p 6402 REPLICAOF $address 6402 | Should -Be OK
        $link = { (redis-cli -h $replica -p 6402 INFO replication) -match '^master_link_status' -replace '.*:|\s' }
        Wait-Until { (& $link) -eq 'up' } -Because 'the replica has connected'

        # The recipe's check refuses a source with replicas, so this stands for one that attaches during the copy.
        $null = Switch-AppVersion follower 2.0 -Node $node -SkipMigration -AcceptDataLoss -MaxPause 60s -Force 3>$null

        Wait-Until { (& $link) -eq 'down' } -Because 'the fence has closed its connection'
        $ping = 'redis-cli', '-h', $address, '-p', '6402', 'PING'
        Assert-OneError CommandFailed Invoke-VmGuest { Invoke-VmGuest follower 1.0 -Node $fleet.Nodes[1] -Command $ping 6>$null }
        & $link | Should -Be down
    }
}

Describe 'A cutover without a recipe' {
    BeforeAll { '1.0', '2.0', '2.1' | ForEach-Object { Publish-Journal notes $_ 7403 } }

    It 'shows the warnings of the check hook' {
        Switch-AppVersion notes 2.1 -Node $node -WhatIf -WarningVariable warnings -WarningAction SilentlyContinue

        $warnings | Should -Be "${node}: The limit differs."
    }

    It 'ends a command in the source at the fence, and keeps all that it wrote' {
        $session = Start-InSession -ArgumentList $node {
            param($node)
            $loop = 'for i in $(seq 100000); do echo $i >>/data/list; echo $i; sleep 0.01; done'
            try { Invoke-VmGuest notes 1.0 -Node $node -Command sh, -c, $loop -TimeoutSec 300 -ErrorAction Stop 6>$null }
            catch { "$_" }
        }
        Wait-Until { Invoke-VmGuest notes 1.0 -Node $node cat /data/list } -Because 'the loop writes'

        $null = Switch-AppVersion notes 2.1 -Node $node -MaxPause 60s -Force 3>$null

        $lines = $session.Result().Output
        $lines[-1] | Should -BeLike '*status 137*cutover*'
        $stale = Invoke-VmGuest notes 1.0 -Node $node cat /data/list -WarningVariable warnings -WarningAction SilentlyContinue
        $warnings | Should -BeLike '*notes 1.0 is stale*'
        $stale | Should -Contain $lines[-2]
        Invoke-VmGuest notes 2.1 -Node $node cat /data/list | Should -Be $stale
    }

    It 'is undone to the last active version, not to one that never had clients' {
        $before = Invoke-VmGuest notes 2.1 -Node $node cat /data/list

        $rollback = Undo-AppUpgrade notes -Node $node -SkipMigration -AcceptDataLoss -MaxPause 60s -Force 3>$null

        "$($rollback.To)" | Should -Be '1.0'
        Invoke-VmGuest notes 1.0 -Node $node cat /data/list | Should -Be $before
    }

    It 'is not undone if only a version that never had clients is left' {
        # Without an operator's plan, the wait shows the warnings of the check.
        Publish-Journal notes 2.2 7403 Automatic 3>&1 | Should -Be "${node}: The limit differs."
        $null = Stop-AppVersion notes 1.0 -Node $node -Force -Accept Access, Loss, WrongResult

        $fault = Assert-OneError NoOlderVersion Undo-AppUpgrade -PassThru { Undo-AppUpgrade notes 2.2 -Node $node -Force }

        "$fault" | Should -BeLike '*2.0 never had clients*'
    }
}
