# For the benchmarks' modules, which dot-source it.

function Get-Median {
    param([double[]] $Values)
    $sorted = @($Values | Sort-Object)
    ($sorted[[math]::Floor(($sorted.Count - 1) / 2)] + $sorted[[math]::Ceiling(($sorted.Count - 1) / 2)]) / 2
}
