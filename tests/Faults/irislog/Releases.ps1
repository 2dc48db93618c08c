# The releases of a run: version after version of the same two programs.

# Makes a release, the same one when called again: a fault may strike twice in a run. Odd and even versions are the application's
# 1.0 and 2.0, which cannot talk to each other.
function New-FaultRelease {
    param(
        $Fleet,
        [version] $Version,
        [version] $Predecessor,
        # Tells two releases of the same version apart.
        [string] $Variant = 'a'
    )
    $tree = Join-Path $Fleet.Demo.Folder "$Version-$Variant"
    $null = New-Item -ItemType Directory -Path $tree -Force
    $program = Get-DemoArtifact -Demo $Fleet.Demo -Path "irislog/$(2 - $Version.Major % 2).0/irislog"
    Copy-Item -Path $program -Destination $tree
    # Bytes that no other release has, so that a sync has something to fetch.
    $bytes = [byte[]]::new(2MB)
    [Random]::new($Version.Major * 1000 + $Version.Minor * 10 + [int][char]$Variant).NextBytes($bytes)
    [IO.File]::WriteAllBytes((Join-Path $tree 'payload'), $bytes)
    $about = @{
        Path        = $tree
        Application = 'irislog'
        Version     = $Version
        Start       = 'irislog', 'serve'
        Port        = 'tcp/7020'
        State       = '/var/lib/irislog'
        HealthHook  = 'irislog', 'health'
        SigningKey  = $Fleet.Demo.SigningKey
        Gateway     = @{ listen = 'tcp/8021'; upstream = 7021; reads = @('GET'); writes = @('POST'); timeoutSeconds = 20 }
        FanOut      = $true
    }
    if ($Predecessor) {
        $about.Predecessor = $Predecessor
        $about.MigrateHook = 'irislog', 'migrate'
        $about.VerifyHook = 'irislog', 'verify'
    }
    New-AppRelease @about -Force
}
