# Rehearsals with both copy methods of the redis recipe, on a real node.

BeforeDiscovery { $noValkey = -not (Get-Command micromamba -ErrorAction Ignore) }

Describe 'A rehearsal with the redis recipe' -Tag DataSafety {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        $root = Convert-Path (Join-Path $PSScriptRoot '../../..')
        Import-Module (Join-Path $root 'scripts/demo/VersionManager.Demo.psm1')
        Import-Module (Join-Path $root 'scripts/cutover/VersionManager.Cutover.psm1')
        . (Join-Path $PSScriptRoot '../Recipes/Rehearsals.ps1')
        $demo = New-Demo -Application redis -Isolation namespace -TimeoutSeconds 120 -Artifacts "$root/out" -Testbed "redis-$PID"
        $demo.Driver.Interval = 50
        Start-CutoverFleet -Demo $demo
        Start-CutoverService -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0) -Megabytes 1
        $node = $demo.Hosts[0]

        function Send-Source([string[]] $Command) {
            $Command | redis-cli -h $node.Address --no-auth-warning -a $demo.Driver.Password
        }

        function Get-SourceSetup {
            Send-Source 'CONFIG GET *', 'ACL LIST' | Sort-Object
            (Send-Source 'INFO replication') -match '^(role|connected_slaves):'
        }

        $check = {
            $cli = 'sh', '-c', 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli'
            $commands = 'SET shadow 1', 'STRLEN sample:bulk:0:999', 'SCARD sample:set:600'
            Invoke-VmGuest redis $_.Version -Node $_.Node -Command $cli -InputLine $commands | Should -Be OK, 1000, 600
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    Context 'by replication' {
        BeforeAll {
            $parameters = Initialize-CutoverRelease -Demo $demo -Version 2.0
            $release = New-AppRelease @parameters -MaxPause 0:00:50
        }

        It 'gives checks a writable, detached copy while clients write' {
            $before = Get-SourceSetup

            (Assert-Rehearsal $demo $release $check).Note | Should -BeLike 'Replicates to*'

            Send-Source 'EXISTS shadow' | Should -Be 0
            Get-SourceSetup | Should -Be $before
        }

        It 'is followed by a cutover that loses nothing' { Assert-Cutover $demo $release }
    }

    Context 'by a logical copy from Valkey (needs micromamba)' -Skip:$noValkey {
        BeforeAll {
            $copy = '/bin/bash', '-ec', '[ $VM_PHASE != final ] || eval "$BEFORE_FINAL"; exec recipe/copy.sh'
            $release = New-AppRelease "$($demo.Folder)/3.0" redis 3.0 -Recipe redis -MigrationStart Manual -MigrateHook $copy `
                -SigningKey $demo.SigningKey -MaxPause 0:00:50
        }

        It 'gives checks a writable, detached copy while clients write' {
            $before = Get-SourceSetup

            (Assert-Rehearsal $demo $release $check).Note | Should -BeLike 'Logical copy to*'

            Send-Source 'EXISTS shadow' | Should -Be 0
            Get-SourceSetup | Should -Be $before
        }

        It 'restores the settings of the source after Ctrl-C' {
            $before = Get-SourceSetup
            $null = Set-AppSetting redis BEFORE_FINAL 'sleep 600' -Node $node.Name
            try {
                $run = Start-InSession { Test-AppRelease $args[0] -Rehearse -Node $args[1] } -ArgumentList $release.Path,
                    $node.Name
                Wait-ShadowPhase $node.Name FinalCopy
                Send-Source 'CONFIG GET aof-use-rdb-preamble' | Should -Contain no
                $run.Stop()
            }
            finally { $null = Set-AppSetting redis BEFORE_FINAL 'true' -Node $node.Name }

            Wait-ShadowRemoval $node 3.0
            Get-SourceSetup | Should -Be $before
        }

        It 'is followed by a cutover that loses nothing' { Assert-Cutover $demo $release }
    }
}
