# Test-VmCutover for the recipes.

<#
.SYNOPSIS
    Asserts that two releases pass Test-VmCutover with one fault in each phase, or with all of them if VM_ALL_FAULTS is set.
.DESCRIPTION
    VM_SEED chooses the faults. By default, the final copy is killed when it has done its work.
.PARAMETER Request
    The scripts of Test-VmCutover: Write, Read and so on.
#>
function Assert-CutoverHook {
    param([pscustomobject[]] $Node, [string[]] $Release, [hashtable] $Request, [string[]] $Phase)
    $sample = $env:VM_ALL_FAULTS ? @{} : @{ Seed = $env:VM_SEED ?? 2 }
    # The final copy comes twice, and so gets a fault in both directions.
    $order = $sample.Count ? @('final', 'final') + @($Phase -ne 'final') : $Phase

    $cases = Test-VmCutover $Node @Release @Request @sample -Phase $order -Aborts 1 -MaxPause 3m

    $cases | Where-Object Problems | ForEach-Object { "$($_.Phase) $($_.Fault) $($_.To): $($_.Problems)" } | Should -BeNullOrEmpty
    $cases | Should -HaveCount (2 + ($sample.Count ? 1 : 6) * $order.Count)
    $cases | Where-Object { $_.Phase -eq 'final' -and $_.Fault -like 'Killed*' -and $_.Switches -ne 2 } | Should -BeNullOrEmpty
}
