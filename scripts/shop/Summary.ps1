# Prints the demo's summary, and fails unless it shows what the demo claims.

function Format-ShopSummary {
    param([pscustomobject] $Summary)
    $versions = @{ Name = 'Served by'; Expression = { $_.Versions -join ', ' } }
    $wrong = @{ Name = 'WrongOrders'; Expression = { $_.WrongOrders.Count } }
    $Summary.Stages | Format-Table Stage, $versions, Responses, Failed, WrongResponses, $wrong, LostOrders | Out-String -Width 130
}

function Assert-ShopSummary {
    param([pscustomobject] $Summary)
    foreach ($stage in $Summary.Stages) { Assert-History -Report $stage }
    $caught, $correct, $damaged, $repaired = $Summary.Stages
    $stopped, $passed, $null = $Summary.Rollouts
    $claims = [ordered]@{
        'the comparison names the tax, and only that' = $Summary.Verdict -eq 'Different' -and "$($Summary.Fields)" -eq '$.tax'
        'the comparison stops the rollout of 2.0' = $stopped.State -eq 'RolledBack' -and $stopped.Message -like '*$.tax in *'
        '2.0 responds to no client' = "$($caught.Versions)" -eq '1.0'
        '2.1 is rolled out' = $passed.State -eq 'Completed' -and '2.1' -in $correct.Versions
        'only 3.0 causes wrong responses or orders' =
            -not ($caught, $correct, $repaired | Where-Object { $_.WrongResponses -or $_.WrongOrders })
        'wrong orders outlast the rollback of 3.0' = $damaged.WrongOrders.Count -gt 0
        'exactly those are listed' = "$($Summary.Listed | Sort-Object)" -eq "$($damaged.WrongOrders | Sort-Object)"
    }
    $broken = @($claims.Keys | Where-Object { -not $claims[$_] })
    if ($broken) { throw "The demo has failed. It is not true that: $($broken -join '; ')." }
}
