# A rollout of an application that talks to its peers, under load.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes = $fleet.Nodes
    $addresses = $fleet.Hosts | ForEach-Object Address
    $quick = @{ Node = $nodes; ObserveSec = 1; WaveObserveSec = 1 }

    # Runs an action beside a client that stops when its input ends, and returns the client's lines.
    function Invoke-UnderLoad([string] $Program, [string[]] $Arguments, [scriptblock] $Action) {
        $start = [Diagnostics.ProcessStartInfo]::new($Program, $Arguments)
        $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
        $client = [Diagnostics.Process]::Start($start)
        $lines = $client.StandardOutput.ReadToEndAsync()
        try { $null = & $Action } finally { $client.StandardInput.Close() }
        $lines.Result.Trim() -split "`n"
    }

    function Remove-Application([string] $Name) {
        foreach ($version in Get-AppVersion $Name -Node $nodes[0] | Where-Object State -NE Obsolete | Sort-Object IsDefault) {
            $null = $nodes | Stop-AppVersion $Name $version.Version -Force -Accept Access, Loss, WrongResult -DrainSec 0
        }
    }
}

Describe 'A rollout of SourceRouter, whose versions cannot talk to each other' -Tag Long {
    AfterAll { Remove-Application staged-router }

    It 'starts everywhere, gives clients only to the canary, and fails no lookup' {
        $old, $new = foreach ($version in '1.0', '2.0') {
            $folder = New-Item -ItemType Directory "$TestDrive/$version"
            Copy-Item (Get-BuiltFile "sourcerouter/$version/sourcerouter") $folder
            $null = & "$folder/sourcerouter" table --seed $version --bytes 100000 "$folder/answers.table"
            $with = @{ Port = 'tcp/7000', 'udp/7000', 'tcp/7001'; HealthHook = 'sourcerouter', 'health' }
            New-AppRelease $folder staged-router $version ('sourcerouter', 'serve', '--table', 'answers.table') @with
        }
        $null = $old | Invoke-AppUpgrade -Node $nodes -ObserveSec 0
        $client = 'client', '--nodes', ($addresses -join ','), '--concurrency', 1, '--output', "$TestDrive/client.jsonl"

        $null = Invoke-UnderLoad "$($old.Path)/sourcerouter" $client {
            Wait-Until { 'Node' -in (Get-AppUsage staged-router -Node $nodes).Users.Kind } -Because 'the nodes talk'
            { $new | Invoke-AppUpgrade @quick -RequireApproval -ApprovalTimeoutSec 1 } | Should -Throw -ErrorId 'RolloutPaused,*'
            (Get-AppRollout staged-router -Node $nodes).Nodes.Reached | Should -Be Promoted, Standby, Standby
            ($nodes | Approve-AppRollout staged-router).Nodes.Active | Should -Be '2.0', '2.0', '2.0'
        }

        $lines = Get-Content "$TestDrive/client.jsonl" | ConvertFrom-Json -AsHashtable
        $lines | Where-Object kind -EQ failure | Should -BeNullOrEmpty
        $lines | Where-Object { $_.kind -eq 'second' -and $_.versions['1.0'] -and $_.versions['2.0'] } |
            Should -Not -BeNullOrEmpty
    }
}
