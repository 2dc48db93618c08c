# Replicated Redis from its import to its export. Roles and slots change before, during and after switches.
# The tests of a topology build on each other.

Describe 'Redis with the topology <_>' -Tag DataSafety -ForEach sentinel, cluster {
    BeforeAll {
        $script:IsCluster = $_ -eq 'cluster'
        . "$PSScriptRoot/RedisFleet.ps1"
        Start-RedisFleet $_
    }

    AfterAll { Stop-RedisFleet }

    It 'is not imported in part' {
        { Import-AppVersion redis @Import -Path "$TestDrive/part" -Node $Demo.VmNodes[0] -Force -ErrorAction Stop 3>$null } |
            Should -Throw '*Import all of them*'
    }

    It 'returns to its units with the roles after a failover' {
        Assert-Unchanged 1.0 { Import-AppVersion @On @Import -Path "$TestDrive/first" }
        Invoke-Failover 1.0

        Assert-Unchanged 1.0 { Export-AppVersion @On }
    }

    It 'is imported in place under load' { Assert-ImportUnderLoad }

    It 'is rehearsed' {
        $script:Release = New-Successor

        Assert-Unchanged 1.0 { $Demo.VmNodes | Test-AppRelease $Release.Path -Rehearse -ErrorAction Stop 3>$null }
    }

    It 'is upgraded under load' {
        # Sentinel's next failover then returns to n1, which later loses power.
        if (-not $IsCluster) {
            Send-RedisCommand $Demo "$($Demo.Hosts[0].Address):6379" 'CONFIG SET replica-priority 1' | Should -Be OK
        }
        Publish-StandbyRelease -Demo $Demo -Release $Release

        Assert-SwitchUnderLoad forward 2.0 { Switch-AppVersion @On -Version 2.0 }
    }

    It 'aborts a switch after a failover during the copy' {
        Assert-AbortedRollback -During (Get-FailoverScript)

        Assert-RedisData -Demo $Demo
    }

    if ($_ -eq 'cluster') {
        It 'aborts a switch after resharding during the copy' {
            $to, $from, $null = Get-Primary | ForEach-Object { Send-RedisCommand $Demo $_ 'CLUSTER MYID' }
            $reshard = "redis-cli -a $($Demo.Driver.Password) --cluster reshard $(@(Get-Primary)[0]) --cluster-slots 30"

            Assert-AbortedRollback -During "$reshard --cluster-from $from --cluster-to $to --cluster-yes"

            $Demo.Driver.Digest = Get-RedisDigest -Demo $Demo
        }
    }

    It 'goes back under load with the new roles, and keeps them through a restart' {
        Assert-SwitchUnderLoad back 1.0 { $IsCluster ? (Undo-AppUpgrade @On -Version 2.0) : (Switch-AppVersion @On -Version 1.0) }

        Assert-Unchanged 1.0 { Restart-AppVersion @On -ObserveSec 0 }
    }

    if ($_ -eq 'sentinel') {
        It 'does not offer an excluded replica for promotion until it is included' {
            $replica = $Demo.Hosts[2]
            $priority = 'redis-cli', '--no-auth-warning', '-a', $Demo.Driver.Password, 'CONFIG', 'GET', 'replica-priority'
            $null = Switch-AppVersion @On -Version 1.0 -Exclude $replica.Address 6>$null
            $null = Remove-VmGuest redis 1.0 -Node $replica.Name -Force -ErrorAction Stop 3>$null
            $null = New-VmGuest redis 1.0 -Node $replica.Name -ErrorAction Stop 3>$null
            Wait-Condition -Demo $Demo -What 'the priority is 0' -Condition {
                '0' -in (Invoke-VmGuest redis 1.0 -Node $replica.Name -Command $priority)
            }

            $null = Switch-AppVersion @On -Version 1.0 -Include $replica.Address -AcceptDataLoss 6>$null

            Assert-RedisReplicasHost -Demo $Demo -Version 1.0
            Invoke-VmGuest redis 1.0 -Node $replica.Name -Command $priority | Should -Contain 100
        }
    }

    It 'is upgraded again under load' {
        if ($IsCluster) { Publish-StandbyRelease -Demo $Demo -Release $Release }

        Assert-SwitchUnderLoad 'forward again' 2.0 { Switch-AppVersion @On -Version 2.0 }
    }

    It 'fails over after a power cut, and has lost no acknowledged write since the import' { Assert-PowerCutUnderLoad }

    It 'is exported to new units, which fail over' {
        Restore-Power

        Assert-Unchanged 2.0 { Export-AppVersion @On }

        Invoke-Failover 2.0
        Assert-RedisData -Demo $Demo
    }
}

# No switch is needed here: the topologies above take that path, and the server case RedisReplica checks the data.
Describe 'Redis with replicas and without Sentinel' -Tag DataSafety {
    BeforeAll {
        . "$PSScriptRoot/RedisFleet.ps1"
        Start-RedisFleet replicas
    }

    AfterAll { Stop-RedisFleet }

    It 'is imported in place, and returns to its units' {
        Assert-Unchanged 1.0 { Import-AppVersion @On @Import -Path "$TestDrive/replicas" }

        Assert-Unchanged 1.0 { Export-AppVersion @On }
    }
}
