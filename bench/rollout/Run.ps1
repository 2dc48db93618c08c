# The parts of a run, and its report.

function Invoke-RolloutPart {
    param([pscustomobject] $Demo, [string] $Part, [int] $Rounds)
    foreach ($round in 1..($Part -eq 'operator' ? 1 : $Rounds)) {
        switch ($Part) {
            good { Test-GoodRelease -Demo $Demo }
            busy { Test-GoodRelease -Demo $Demo -Case 'good release, busy machine' -Busy }
            bad { foreach ($fault in 'crash', 'errors', 'slow') { Test-BadRelease -Demo $Demo -Fault $fault } }
            gate { Test-FailedGate -Demo $Demo }
            operator { Test-KilledOperator -Demo $Demo }
            ansible {
                Test-GoodRelease -Demo $Demo -Case 'rollout, default sample' -With @{ ObserveSec = 0 }
                Test-GoodRelease -Demo $Demo -Case 'rollout, no sample' -With @{ ObserveSec = 0; MinimumSample = 0 }
                Measure-AnsibleUpgrade -Demo $Demo -Case 'Ansible, same waves' -Serial 1, '25%', '100%'
                Measure-AnsibleUpgrade -Demo $Demo -Case 'Ansible, serial 1' -Serial 1
            }
        }
        Write-Done -Demo $Demo "Finished round $round of '$Part'"
    }
}

function Format-RolloutReport {
    param([pscustomobject[]] $Samples, [string] $Command)
    "``$Command`` on $([Environment]::ProcessorCount) cores."
    ''
    '| case | runs | median (s) | range (s) | requests | failed |'
    '| --- | ---: | ---: | ---: | ---: | ---: |'
    foreach ($case in $Samples.Case | Select-Object -Unique) {
        $runs = @($Samples | Where-Object Case -EQ $case | Sort-Object Seconds)
        $requests, $failed = ($runs | Measure-Object Requests, Failed -Sum).Sum
        $times = '{0:f2} | {1:f2} to {2:f2}' -f (Get-Median $runs.Seconds), $runs[0].Seconds, $runs[-1].Seconds
        "| $case | $($runs.Count) | $times | $($requests ? "$requests | $failed" : '|') |"
    }
}
