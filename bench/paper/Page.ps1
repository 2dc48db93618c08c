# The page with all tables and figures.

# The charts of the page that is being written; see Add-Chart.
$script:charts = [Collections.Generic.List[object]]::new()

# Writes paper.md, the same page as paper.html, and the charts in paper/.
function Write-PaperEvaluation {
    param(
        # What was measured, by the names that Start-PaperEvaluation.ps1 gives it.
        [Collections.IDictionary] $Measured,
        [string] $Folder,
        # The program that draws charts.
        [string] $DrawingProgram
    )
    $script:charts.Clear()
    $page = @(Format-PaperEvaluation -Measured $Measured)
    $chartFolder = New-Item -ItemType Directory -Path (Join-Path $Folder 'paper') -Force
    $description = Join-Path $chartFolder 'charts.json'
    ConvertTo-Json -InputObject $script:charts -Depth 5 | Set-Content $description
    Invoke-Tool $DrawingProgram draw $description
    Remove-Item $description
    Set-Content -Path (Join-Path $Folder 'paper.md') -Value $page
    Set-Content -Path (Join-Path $Folder 'paper.html') -Value @(
        '<!doctype html><meta charset="utf-8"><title>The paper''s evaluation, measured again</title>'
        '<style>body { font: 1rem/1.5 sans-serif; max-width: 60rem; margin: auto } td, th { padding: 0 1em 0 0 }</style>'
        ($page -join "`n" | ConvertFrom-Markdown).Html
    )
}

function Format-PaperEvaluation {
    param([Collections.IDictionary] $Measured)
    '# The paper''s evaluation, measured again'
    ''
    '    ./build.sh bench paper'
    ''
    'This page repeats section 6 of CMU-CS-05-117 with SourceRouter, IrisLog and CFS. Unless noted, guests use `namespace` ' +
    "isolation and figures are medians. All nodes share one machine with $([Environment]::ProcessorCount) processors " +
    "($([Environment]::OSVersion.VersionString)), which slows the larger fleets. The paper used User-mode Linux and a machine " +
    'for each node.'
    $sections = [ordered]@{
        HopTimes = 'Format-HopTime'; QueryTimes = 'Format-QueryTime'; FileTimes = 'Format-FileTime'
        Upgrades = 'Format-LocalUpgrade'; Levels = 'Format-LevelArrival'; Arrivals = 'Format-FleetArrival'
        Responses = 'Format-ResponseTime'; ByHand = 'Format-UpgradeByHand'; Spreads = 'Format-Spread'
    }
    foreach ($name in $sections.Keys | Where-Object { $Measured[$_] }) {
        ''
        & $sections[$name] $Measured[$name]
    }
}

# Adds a chart to the page, with a line for each entry of $Lines: an array of points, each with its place across and up. Points
# with a third number, half the length of an interval, are not joined by a line.
function Add-Chart {
    param([string] $Name, [string] $Title, [string] $Across, [string] $Up, [Collections.IDictionary] $Lines)
    $drawn = @(foreach ($line in $Lines.Keys) { @{ Name = $line; Points = $Lines[$line] } })
    $script:charts.Add(@{ Name = $Name; Title = $Title; Across = $Across; Up = $Up; Lines = $drawn })
    "![$Title](paper/$Name.svg)"
}
