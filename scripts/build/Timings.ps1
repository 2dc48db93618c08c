# Ranks the steps, test files and test cases of a CI run by their time. It uses Read-Result of Tests.ps1.

# Reads the lines of a step log: seconds, a tab, and the step's name.
function Read-StepLog {
    param([string] $Path)
    foreach ($line in Get-Content -LiteralPath $Path) {
        $seconds, $name = $line -split "`t", 2
        [pscustomobject]@{ Seconds = [double]$seconds; Name = $name }
    }
}

# Reads the test cases of all suites. The File of an xUnit test is its class.
function Read-CaseTime {
    param([string] $Folder)
    foreach ($case in Get-ChildItem -LiteralPath $Folder -Filter '*.xml' | ForEach-Object { Read-Result $_.FullName }) {
        [pscustomobject]@{
            Seconds = [double]$case.GetAttribute('time')
            Name = $case.GetAttribute('name') -replace '^VersionManager\.'
            File = $case.GetAttribute('classname') -replace '^.*/tests/|^VersionManager\.'
        }
    }
}

function Format-Ranking {
    param([string] $Title, [object[]] $Row, [int] $Count)
    "`n== $Title"
    foreach ($each in $Row | Sort-Object Seconds -Descending -Top $Count) {
        '{0,7:n1} s  {1}' -f $each.Seconds, ($each.Name -replace '(?s)(?<=^.{140}).+', '...')
    }
}

# Returns the lines of the tables.
function Get-TimingReport {
    param([string] $StepLog, [string] $ResultFolder, [int] $Count = 25)
    $cases = @(Read-CaseTime $ResultFolder)
    $files = $cases | Group-Object File |
        ForEach-Object { [pscustomobject]@{ Seconds = ($_.Group | Measure-Object Seconds -Sum).Sum; Name = $_.Name } }
    Format-Ranking 'The slowest test cases' $cases $Count
    Format-Ranking 'The slowest test files and classes, without their fixtures' $files $Count
    Format-Ranking 'The slowest steps. Those of one task overlap' @(Read-StepLog $StepLog) (2 * $Count)
}
