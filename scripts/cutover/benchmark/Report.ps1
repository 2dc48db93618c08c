# Formats the benchmark's samples as Markdown tables.

function New-Sample {
    param([string] $Table, [string] $Case, [Collections.Specialized.OrderedDictionary] $Values)
    [pscustomobject]@{ Table = $Table; Case = $Case; Figures = $Values }
}

function Format-MedianAndRange {
    param([double[]] $Values)
    if (-not $Values.Count) { return '' }
    $sorted = @($Values | Sort-Object)
    $median = Get-Median $Values
    [string]::Format([cultureinfo]::InvariantCulture, '{0:0.#} ({1:0.#} to {2:0.#})', $median, $sorted[0], $sorted[-1])
}

function Format-BenchmarkReport {
    param([pscustomobject[]] $Samples, [string] $Command)
    $processor = Select-String -Path /proc/cpuinfo -Pattern '^model name' -Raw -List
    $machine = "$([Environment]::ProcessorCount) cores ($($processor -replace '^.*: ')), Linux $(Invoke-Tool uname -r)"
    $programs = (Test-Micromamba) ? "Debian's and conda-forge's programs" : "Debian's programs on both sides"
    '# Cutover pauses', '', "    $Command", '', "Measured on $machine, with $programs.", 'Each cell has the median and the range.'
    foreach ($table in $Samples.Table | Select-Object -Unique) {
        $rows = @($Samples | Where-Object Table -EQ $table)
        $columns = @($rows[0].Figures.Keys)
        '', "## $table", '', "| case | runs | $($columns -join ' | ') |", ('|' + ' --- |' * ($columns.Count + 2))
        foreach ($case in $rows.Case | Select-Object -Unique) {
            $runs = @($rows | Where-Object Case -EQ $case | ForEach-Object Figures)
            $cells = foreach ($column in $columns) {
                Format-MedianAndRange -Values @($runs | Where-Object { $_.Contains($column) } | ForEach-Object { $_[$column] })
            }
            "| $case | $($runs.Count) | $($cells -join ' | ') |"
        }
    }
}
