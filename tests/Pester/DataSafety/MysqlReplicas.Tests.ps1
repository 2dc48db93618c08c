# A MySQL primary with a semi-synchronous and an asynchronous replica keeps every acknowledged write. The tests continue each
# other, under one load. They use the demo's steps, which check the data, the settings and the roles of every server.

BeforeDiscovery { $noMysql = -not (Get-Command micromamba -ErrorAction Ignore) }

Describe 'The mysql recipe with two replicas' -Tag DataSafety -Skip:$noMysql {
    BeforeAll {
        . "$PSScriptRoot/../Recipes/MysqlFleet.ps1"
        $demo = New-MysqlDemo
        $unit = Start-MysqlHostFleet -Nodes 3
        Start-Workload -Demo $demo -Endpoint (Get-CutoverEndpoint $demo) -IntervalMilliseconds 150
        Wait-Workload -Demo $demo
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'imports the servers without copying their data' {
        $null = Import-HostService -Demo $demo -Unit $unit
    }

    It 'starts 8.4 beside them' {
        Publish-StandbyRelease -Demo $demo -Release (New-ReleaseAfterImport -Demo $demo)
    }

    It 'switches <Stage>, with both replicas connected and every commit confirmed' -ForEach @(
        @{ Stage = 'forward'; Version = '2.0' }
        @{ Stage = 'back'; Version = '1.0' }
        @{ Stage = 'forward again'; Version = '2.0' }
    ) {
        Set-WorkloadStage -Demo $demo -Name $Stage -Switches 1
        $null = Switch-Mysql $Version
        $null = Complete-DemoSwitch -Demo $demo -Stage $Stage -Version $Version
    }

    It 'fails over when the primary loses power' {
        Invoke-DemoFailover -Demo $demo
    }

    It 'has kept every acknowledged write' {
        $report = Complete-Workload -Demo $demo
        Assert-History -Report $report
        ($report.Stages | Where-Object Stage -Like 'after *').Servers -replace '^MySQL (8\.\d).*(\d)\)$', '$1 n$2' |
            Should -Be '8.0 n1', '8.4 n1', '8.0 n1', '8.4 n1', '8.4 n2'
    }
}
