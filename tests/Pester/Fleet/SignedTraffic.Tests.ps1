# The first node is configured without the requirement; the other two require signed records.

Describe 'Moving traffic on nodes that require signed records' -Tag Integration {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        $nodes = (Get-TestFleet).Nodes
        $strict = $nodes[1, 2]
        $daemon = @{ DaemonPath = Get-BuiltFile 'vmproxy/vmproxy' }
        $key = Join-Path $TestDrive operator
        & ssh-keygen -q -t ed25519 -N '' -f $key
        $null = Install-VmNode $strict -AllowedOperator "$key.pub" -RequireSignedRecords @daemon
        $unsigned = @{ Node = $nodes; Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
        $signed = $unsigned + @{ SigningKey = $key }
    }

    AfterAll {
        $null = Install-VmNode $strict -RequireSignedRecords:$false @daemon
        Get-AppVersion -Node $nodes[1] -Application 'signed-*' | Where-Object State -EQ Running | Sort-Object IsDefault |
            ForEach-Object { $null = Stop-AppVersion $_.Application $_.Version -DrainSec 0 @unsigned }
    }

    It 'switches <Application> forward and back with a key only' -ForEach @(
        @{ Application = 'signed-cluster'; Port = 'tcp/7342'; Clustered = $true }
        @{ Application = 'signed-alone'; Port = 'tcp/7343'; Clustered = $false }
    ) {
        $with = @{
            Start = 'run.sh'; Port = $Port; Clustered = $Clustered
            Strategy = 'Cutover'; MigrateHook = '/bin/true'; ReverseHook = '/bin/true'; MigrationStart = 'Manual'
        }
        foreach ($version in '1.0', '2.0') {
            $release = New-TestRelease -Application $Application -Version $version -With $with
            $null = Publish-AppVersion $release -Node $nodes | Wait-AppUpgrade 3>$null 6>$null
        }
        { Switch-AppVersion $Application 2.0 @unsigned } | Should -Throw -ErrorId 'RecordUnsigned,*'
        "$((Get-AppTraffic $Application -Node $nodes).Active)" | Should -Be '1.0 1.0 1.0'
        $null = Switch-AppVersion $Application 2.0 @signed
        "$((Get-AppTraffic $Application -Node $nodes).Active)" | Should -Be '2.0 2.0 2.0'
        $null = Undo-AppUpgrade $Application 2.0 @signed
        "$((Get-AppTraffic $Application -Node $nodes).Active)" | Should -Be '1.0 1.0 1.0'
    }
}
