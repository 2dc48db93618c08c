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
    param(
        [pscustomobject[]] $Samples,
        [string] $Command,
        [string] $Title = 'Cutover pauses',
        [string] $Programs = ((Test-Micromamba) ? "Debian's and conda-forge's programs" : "Debian's programs on both sides")
    )
    $processor = Select-String -Path /proc/cpuinfo -Pattern '^model name' -Raw -List
    $machine = "$([Environment]::ProcessorCount) cores ($($processor -replace '^.*: ')), Linux $(Invoke-Tool uname -r)"
    "# $Title", '', "    $Command", '', "Measured on $machine, with $Programs.", 'Each cell has the median and the range.'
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

# Returns the geometric mean of ratios, and its 95 % confidence interval. One ratio has no interval.
function Get-MeanRatio {
    param([double[]] $Ratios)
    $logs = $Ratios | ForEach-Object { [math]::Log($_) } | Measure-Object -Average -StandardDeviation
    # Student's t for 1 to 4 degrees of freedom, and an approximation that is within 0.01 beyond them.
    $freedom = $logs.Count - 1
    $t = $freedom -lt 5 ? ([double]::NaN, 12.71, 4.3, 3.18, 2.78)[$freedom] : 1.96 + 2.37 / $freedom + 3.3 / $freedom / $freedom
    $margin = $t * $logs.StandardDeviation / [math]::Sqrt($logs.Count)
    $mean = [math]::Exp($logs.Average)
    @{ Mean = $mean; Low = $mean / [math]::Exp($margin); High = $mean * [math]::Exp($margin) }
}

function Format-HandoverReport {
    param([pscustomobject[]] $Samples, [string] $Command)
    Format-BenchmarkReport -Samples $Samples -Command $Command -Title 'Handovers' -Programs "Debian's programs"
    '', '## Beside the host', '', '| case | result |', '| --- | --- |'
    foreach ($case in $Samples.Case | Select-Object -Unique) {
        $runs = @($Samples | Where-Object Case -EQ $case | ForEach-Object Figures)
        if ($runs[0].Contains('imported')) {
            $ratio = Get-MeanRatio -Ratios @($runs | ForEach-Object { $_.imported / $_.host })
            $time = Get-MeanRatio -Ratios @($runs | ForEach-Object { $_['imported CPU (us)'] / $_['host CPU (us)'] })
            $row = '| {0} | {1:0.00} of the host ({2:0.00} to {3:0.00}), {4:0.00} of its CPU time ({5:0.00} to {6:0.00}) |'
            $cells = @($case) + $ratio['Mean', 'Low', 'High'] + $time['Mean', 'Low', 'High']
            [string]::Format([cultureinfo]::InvariantCulture, $row, $cells)
        }
        elseif ($case -notlike '*systemctl*') {
            $own = $Samples | Where-Object Case -EQ ($case -replace ',.*', ', systemctl restart')
            $extra = [int]((Get-Median $runs.pause) - (Get-Median $own.Figures.pause))
            "| $case | own restart $($extra.ToString('+ 0;- 0')) ms |"
        }
    }
}
