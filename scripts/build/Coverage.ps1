# Measures and reports what the xUnit suites execute. Dot-source it in the checkout's root.

# Writes a Cobertura file. One session covers all suites and the .NET programs that they start, such as the simulation.
function Measure-Coverage {
    param([string[]] $Suite, [string[]] $Class, [string] $Path)
    $env:DOTNET_COVERAGE_TELEMETRY_OPTOUT = '1'
    # With it, the tests would start the native programs, which cannot be measured.
    $env:VMPROXY_PATH = $null
    Remove-Item -LiteralPath $Path -ErrorAction Ignore
    $filter = @(if ($Class) { '-Class', ($Class -join ',') })
    dotnet tool exec dotnet-coverage@18.12.0 --yes '--' collect --nologo --output-format cobertura --output $Path `
        --settings (Join-Path $PSScriptRoot 'Coverage.config') '--' (Join-Path $PSHOME pwsh) -NoProfile `
        -File (Join-Path $PSScriptRoot 'Invoke-XunitSuite.ps1') -Suite ($Suite -join ',') @filter
}

# Returns each source line of a Cobertura file: its file and number, whether it ran, and how many of its branches were taken.
function Read-Coverage {
    param([string] $Path)
    $report = [xml]::new()
    $report.Load($Path)
    $lines = @{}
    foreach ($class in $report.SelectNodes('//class')) {
        $file = [IO.Path]::GetRelativePath($PWD, $class.GetAttribute('filename'))
        foreach ($entry in $class.SelectNodes('lines/line')) {
            # A line with a lambda has entries in several classes. A library built for two frameworks has each class twice.
            $number = [int]$entry.GetAttribute('number')
            $line = $lines["${file}:$number"] ??= @{
                File = $file; Number = $number; Ran = 0; Taken = 0; Branches = 0; Seen = @{}
            }
            if ($entry.GetAttribute('hits') -ne '0') { $line.Ran = 1 }
            if ($entry.GetAttribute('condition-coverage') -notmatch '\((\d+)/(\d+)\)') { continue }
            $name = $class.GetAttribute('name')
            $before = $line.Seen[$name]
            if ($null -eq $before) { $line.Branches += [int]$Matches[2] }
            $line.Seen[$name] = [math]::Max([int]$before, [int]$Matches[1])
            $line.Taken += $line.Seen[$name] - [int]$before
        }
    }
    $lines.Values
}

function Get-CoverageSummary {
    param([string] $Name, [hashtable[]] $Lines)
    $ran = $taken = $branches = 0
    foreach ($line in $Lines) {
        $ran += $line.Ran
        $taken += $line.Taken
        $branches += $line.Branches
    }
    [pscustomobject]@{
        Folder = $Name; Lines = $Lines.Count; Run = '{0,7:p1}' -f ($ran / $Lines.Count)
        Branches = $branches; Taken = $branches ? '{0,7:p1}' -f ($taken / $branches) : ''
    }
}

# Prints a table by project. For each of the folders, it lists the lines that did not run or have branches that were not taken.
function Write-CoverageReport {
    param([string] $Path, [string[]] $Folder)
    $lines = @(Read-Coverage $Path)
    $rows = @($lines | Group-Object { $_.File -replace '^([^/]+/[^/]+).*', '$1' } |
            ForEach-Object { Get-CoverageSummary $_.Name $_.Group })
    foreach ($each in $Folder) {
        $prefix = [IO.Path]::GetRelativePath($PWD, (Convert-Path -LiteralPath $each)).TrimEnd('/')
        $inside = $lines.Where({ "$($_.File)/".StartsWith("$prefix/") })
        if (-not $inside) { throw "The tests that ran loaded no code from '$each'." }
        $rows += Get-CoverageSummary $prefix $inside
        $inside.Where({ -not $_.Ran -or $_.Taken -lt $_.Branches }) | Sort-Object File, Number | ForEach-Object {
            $gap = $_.Ran ? "$($_.Taken) of $($_.Branches) branches" : 'not run'
            "$($_.File):$($_.Number): ${gap}: $([IO.File]::ReadAllLines((Join-Path $PWD $_.File))[$_.Number - 1].Trim())"
        }
    }
    $rows | Format-Table
}
