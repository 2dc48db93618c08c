# Measures a deployment that has nothing to do, in a new shell.

# Returns the rows of a Markdown table. Each build's first run is a warm-up.
function Measure-UnchangedDeployment {
    param([pscustomobject] $Demo, [int] $Rounds, [string] $FromBuild)
    $manifest = 'module/VersionManager/VersionManager.psd1'
    $modules = [ordered]@{ 'this build' = Get-DemoArtifact -Demo $Demo -Path $manifest }
    if ($FromBuild) { $modules['other build'] = Convert-Path -LiteralPath (Join-Path $FromBuild $manifest) }
    $folder = New-ShopDeployment -Demo $Demo
    $null = Invoke-AppUpgrade $folder 6>$null
    $builds = @($modules.Keys)
    $samples = foreach ($round in 0..$Rounds) {
        foreach ($build in $builds) {
            $sample = Measure-UnchangedShell -Module $modules[$build] -Folder $folder
            if ($round) { $sample + @{ Build = $build } }
        }
        [array]::Reverse($builds)
    }
    "$($Demo.Nodes) nodes on $([Environment]::ProcessorCount) cores. Medians and ranges of $Rounds rounds, in seconds.", ''
    "| module | time | the shell's CPU time |", '| --- | ---: | ---: |'
    foreach ($build in $modules.Keys) {
        $cells = foreach ($measure in 'Seconds', 'Cpu') {
            $values = @($samples | Where-Object Build -EQ $build | ForEach-Object $measure | Sort-Object)
            '{0:f2} ({1:f2} to {2:f2})' -f (Get-Median $values), $values[0], $values[-1]
        }
        "| $build | $($cells -join ' | ') |"
    }
}

function New-ShopDeployment {
    param([pscustomobject] $Demo)
    $release = New-ShopRelease -Demo $Demo
    $Demo.Hosts | Select-Object Name, Address, SshPort, UserName, KeyFile, KnownHostsPath |
        Export-Csv (Join-Path $Demo.Folder 'hosts.csv')
    Set-Content (Join-Path $release.Path 'deploy.psd1') @"
@{
    Application = 'shop'
    Nodes = @{ Inventory = '../hosts.csv' }
    Release = @{
        Version = '$($release.Version)'; Start = 'start.sh'; Strategy = 'Single'; SigningKey = '$($Demo.SigningKey)'
        Gateway = @{ listen = 'tcp/8080'; upstream = 8000 }; State = '/data'
    }
    Settings = @{ CURRENCY = 'EUR' }
    Rollout = @{ ObserveSec = 0; MinimumSample = 0; Keep = 0; AcceptDataLoss = `$true }
}
"@
    $release.Path
}

function Measure-UnchangedShell {
    param([string] $Module, [string] $Folder)
    $command = {
        Import-Module $args[0]
        $null = Invoke-AppUpgrade $args[1]
        [Console]::WriteLine([Diagnostics.Process]::GetCurrentProcess().TotalProcessorTime.Ticks)
    }
    $clock = [Diagnostics.Stopwatch]::StartNew()
    $lines = & (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -CommandWithArgs "$command" $Module $Folder
    $clock.Stop()
    if ($LASTEXITCODE -or "$lines" -notlike '*is already rolled out*') { throw "The deployment was not unchanged: $lines" }
    @{ Seconds = $clock.Elapsed.TotalSeconds; Cpu = [timespan]::FromTicks($lines[-1]).TotalSeconds }
}
