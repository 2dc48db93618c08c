# Measures the whole upgrade of a stock server, by our command and by the offline tool. All runs start from the same data.

function Measure-UpgradeBenchmark {
    param([string[]] $Scale, [int] $Rounds, [string] $Artifacts)
    if (-not (Test-Micromamba)) { throw 'This benchmark needs micromamba, which installs the newer servers.' }
    $script:ProgressPreference = $script:WarningPreference = 'SilentlyContinue'
    foreach ($each in $Scale) {
        $shape, $count = $each -split ':'
        $server = $shape -like 'redis*' ? 'redis' : 'postgresql'
        $demo = New-Demo -Application $server -Nodes 1 -TimeoutSeconds 300 -Artifacts $Artifacts -Json $true
        try {
            Start-DemoTestbed -Demo $demo -With @{ Systemd = $true }
            Import-Module (Get-DemoArtifact -Demo $demo -Path 'module/VersionManager/VersionManager.psd1')
            $run = @{ Demo = $demo; Server = $server; Shape = $shape; Items = $count; Newer = Get-ProgramFolder $server 2.0 }
            if ($server -eq 'postgresql') {
                $stock = Join-Path $PSScriptRoot '../../tests/Pester/DataSafety/DatabaseUpgrade/stock-host.sh'
                $null = Invoke-HostScript -Node $demo.Hosts -Path $stock -Variable @{ NEWER = $run.Newer }
            }
            $size = Invoke-UpgradeStep -Run $run -Step load
            foreach ($case in Get-UpgradeCase -Run $run -Rounds $Rounds) {
                $null = Invoke-UpgradeStep -Run $run -Step reset
                $values = Measure-WholeUpgrade -Run $run -Case $case
                [Console]::Error.WriteLine("$size, $case`: $(ConvertTo-Json $values -Compress)")
                New-Sample -Table "$size" -Case $case -Values $values
            }
        }
        finally { Close-Demo -Demo $demo }
    }
}

function Get-UpgradeCase {
    param([hashtable] $Run, [int] $Rounds)
    if ($Run.Server -eq 'redis') { return ('restart', 'Invoke-DatabaseUpgrade') * $Rounds }
    if ($Run.Shape -eq 'busy') { return , 'Invoke-DatabaseUpgrade' * $Rounds }
    ('pg_upgradecluster -m upgrade', 'Invoke-DatabaseUpgrade') * $Rounds
    if ($Run.Shape -eq '50') { 'Invoke-DatabaseUpgrade, restart' }
    # The link method spoils the old cluster.
    'pg_upgradecluster -m link'
}

function Invoke-UpgradeStep {
    param([hashtable] $Run, [string] $Step, [string] $Method)
    $variables = @{ STEP = $Step; SHAPE = $Run.Shape; COUNT = $Run.Items; METHOD = $Method; NEWER = $Run.Newer }
    Invoke-HostScript -Node $Run.Demo.Hosts -Path "$PSScriptRoot/upgrade-$($Run.Server).sh" -Variable $variables
}

function Measure-WholeUpgrade {
    param([hashtable] $Run, [string] $Case)
    $null = Invoke-UpgradeStep -Run $Run -Step watch
    $clock = [Diagnostics.Stopwatch]::StartNew()
    $values = [ordered]@{ 'whole job (s)' = 0; 'longest wait (ms)' = 0; 'import' = 0; 'switch' = 0; 'export' = 0 }
    if ($Case -like 'Invoke-DatabaseUpgrade*') {
        $options = @{ To = $Run.Server -eq 'redis' ? $Run.Newer : '18' }
        if ($Case -like '*restart') { $options += @{ Setting = @{ POSTGRES_COPY_METHOD = 'restart' }; MaxPause = '10m' } }
        $output = $Run.Demo.VmNodes | Invoke-DatabaseUpgrade @options -Force -Verbose 4>&1 6>$null
        $output | Where-Object { "$_" -like '*: step *' } | ForEach-Object { [Console]::Error.WriteLine("$_") }
        foreach ($name in 'import', 'switch', 'export') { $values[$name] = $output[-1]."$($name)Pause".TotalMilliseconds }
    }
    else { $null = Invoke-UpgradeStep -Run $Run -Step peer -Method $Case.Split(' ')[-1] }
    $values['whole job (s)'] = $clock.Elapsed.TotalSeconds
    $longest, $throughput = Invoke-UpgradeStep -Run $Run -Step report
    $values['longest wait (ms)'] = [double]$longest
    if ($throughput) { $values['throughput (%)'] = [double]$throughput }
    $values
}
