# Roles and slots change before, during and after switches. The tests of a block build on each other.

Describe 'Redis with the topology <Topology>' -Tag Recipes -ForEach @{ Topology = 'sentinel' }, @{ Topology = 'cluster' } {
    BeforeAll {
        $root = Convert-Path "$PSScriptRoot/../../.."
        Import-Module "$root/scripts/cutover/VersionManager.Cutover.psm1", "$root/out/module/VersionManager"
        $demo = New-Demo -Application redis -Nodes 3 -TimeoutSeconds 120 -Artifacts "$root/out" -Testbed "roles-$PID"
        $demo.Driver.Topology, $demo.Driver.Imports = $Topology, $true
        Start-CutoverFleet -Demo $demo -With @{ Systemd = $true }
        $unit = Start-HostService -Demo $demo -Megabytes 1
        $on = @{ Application = 'redis'; Node = $demo.VmNodes; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
        $import = @{ Version = '1.0'; Recipe = 'redis'; Unit = $unit; SigningKey = $demo.SigningKey; Force = $true }

        function Get-Primary { Get-RedisPrimaryUrl -Demo $demo | ForEach-Object { ([uri]$_).Authority } }

        # Returns a shell command that promotes a replica.
        function Get-FailoverScript {
            $client = "timeout 30 redis-cli --no-auth-warning -u redis://default:$($demo.Driver.Password)"
            $primary = @(Get-Primary)[0]
            $replica = (Send-RedisCommand $demo $primary ROLE)[2, 3] -join ':'
            $sentinel = $primary -replace ':', ':2'
            $command = $Topology -eq 'cluster' ? "$replica CLUSTER FAILOVER" : "$sentinel SENTINEL FAILOVER cache"
            "$client@$command; for i in `$(seq 200); do $client@$primary ROLE | grep -qx slave && break; sleep 0.2; done"
        }

        function Invoke-Failover([version] $Version) {
            $before = Get-Primary
            $null = sh -c (Get-FailoverScript)
            Assert-RedisReplicasHost -Demo $demo -Version $Version
            "$(Get-Primary)" | Should -Not -Be "$before"
        }

        function Assert-Unchanged([version] $Version, [scriptblock] $By) {
            $before = Get-RedisLayout -Demo $demo
            $null = & $By 6>$null
            Assert-RedisReplicasHost -Demo $demo -Version $Version
            Get-RedisLayout -Demo $demo | Should -Be $before
            Assert-RedisData -Demo $demo
        }

        # The hook runs in the guest of 2.0, which is then the source.
        function Assert-AbortedRollback([string] $During) {
            $null = Set-AppSetting redis DURING $During -Node $demo.VmNodes[0] 3>$null
            try { { Switch-AppVersion @on -Version 1.0 -Force 6>$null } | Should -Throw '*changed during the copy*' }
            finally { $null = Set-AppSetting redis DURING true -Node $demo.VmNodes[0] 3>$null }
            Assert-RedisReplicasHost -Demo $demo -Version 2.0
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'is not imported in part' {
        { Import-AppVersion redis @import -Path "$TestDrive/part" -Node $demo.VmNodes[0] -ErrorAction Stop 3>$null } |
            Should -Throw '*Import all of them*'
    }

    It 'returns to its units with the roles after a failover' {
        Assert-Unchanged 1.0 { Import-AppVersion @on @import -Path "$TestDrive/first" }
        Invoke-Failover 1.0

        Assert-Unchanged 1.0 { Export-AppVersion @on -Force }
    }

    It 'is rehearsed and upgraded' {
        Assert-Unchanged 1.0 { Import-AppVersion @on @import -Path "$($demo.Folder)/1.0" }
        $null = New-ReleaseAfterImport -Demo $demo
        $parameters = Initialize-CutoverRelease -Demo $demo -Version 2.0
        $release = New-AppRelease @parameters -Force -MaxPause 0:01:00 -PauseHook '/bin/sh', '-c', 'eval "$DURING"'

        Assert-Unchanged 1.0 { $demo.VmNodes | Test-AppRelease $release.Path -Rehearse -ErrorAction Stop 3>$null }
        Publish-StandbyRelease -Demo $demo -Release $release
        Assert-Unchanged 2.0 { Switch-AppVersion @on -Version 2.0 -Force }
    }

    if ($Topology -eq 'sentinel') {
        It 'aborts a switch if only a replica of the target differs' {
            $plant = 'export REDISCLI_AUTH=$REDIS_PASSWORD; redis-cli ROLE | grep -qx slave || exit 0; ' +
                'printf "CONFIG SET replica-read-only no\nSETRANGE sample:bulk:0:7 9 planted\n" | ' +
                'redis-cli -h $VM_PREDECESSOR_ADDRESS'
            $null = Set-AppSetting redis DURING $plant -Node $demo.VmNodes 3>$null

            try {
                { Switch-AppVersion @on -Version 1.0 -MaxPause 0:00:15 -Force 6>$null } |
                    Should -Throw '*"sample:bulk:0:7": other value*'
            }
            finally { $null = Set-AppSetting redis DURING true -Node $demo.VmNodes 3>$null }
            Assert-RedisReplicasHost -Demo $demo -Version 2.0
        }
    }

    It 'aborts a switch after a failover during the copy' {
        Assert-AbortedRollback -During (Get-FailoverScript)
        Assert-RedisData -Demo $demo
    }

    if ($Topology -eq 'cluster') {
        It 'aborts a switch after resharding during the copy' {
            $from, $to, $null = Get-Primary | ForEach-Object { Send-RedisCommand $demo $_ 'CLUSTER MYID' }
            $reshard = "redis-cli -a $($demo.Driver.Password) --cluster reshard $(@(Get-Primary)[0]) --cluster-slots 30"

            Assert-AbortedRollback -During "$reshard --cluster-from $to --cluster-to $from --cluster-yes"

            $demo.Driver.Digest = Get-RedisDigest -Demo $demo
        }
    }

    It 'goes back with the new roles, and keeps them through a restart' {
        Assert-Unchanged 1.0 { Switch-AppVersion @on -Version 1.0 -Force }
        Assert-Unchanged 1.0 { Restart-AppVersion @on -ObserveSec 0 -Force }
    }

    if ($Topology -eq 'sentinel') {
        It 'does not offer an excluded replica for promotion until it is included' {
            $replica = $demo.Hosts | Where-Object { "$($_.Address):6379" -ne (Get-Primary) } | Select-Object -Last 1
            $priority = 'redis-cli', '--no-auth-warning', '-a', $demo.Driver.Password, 'CONFIG', 'GET', 'replica-priority'
            $null = Switch-AppVersion @on -Version 1.0 -Exclude $replica.Address -Force 6>$null
            $null = Remove-VmGuest redis 1.0 -Node $replica.Name -Force -ErrorAction Stop 3>$null
            $null = New-VmGuest redis 1.0 -Node $replica.Name -ErrorAction Stop 3>$null
            Wait-Condition -Demo $demo -What 'the priority is 0' -Condition {
                '0' -in (Invoke-VmGuest redis 1.0 -Node $replica.Name -Command $priority)
            }
            $null = Switch-AppVersion @on -Version 1.0 -Include $replica.Address -AcceptDataLoss -Force 6>$null
            Assert-RedisReplicasHost -Demo $demo -Version 1.0
            Invoke-VmGuest redis 1.0 -Node $replica.Name -Command $priority | Should -Contain 100
        }
    }

    It 'is exported to new units, which fail over' {
        Assert-Unchanged 2.0 { Switch-AppVersion @on -Version 2.0 -Force }
        Assert-Unchanged 2.0 { Export-AppVersion @on -Force }

        Invoke-Failover 2.0
        Assert-RedisData -Demo $demo
    }
}
