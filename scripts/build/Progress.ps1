# Shows which steps are running, and for how long. It writes to standard error only: a program may read standard output.

$script:IsTerminal = -not [Console]::IsErrorRedirected -and $env:TERM -ne 'dumb'

# Calls a block with the clocks of the running steps, by name. All runspaces share them, and the lock keeps their lines apart.
function Use-RunningStep {
    param([scriptblock] $Action)
    $domain = [AppDomain]::CurrentDomain
    [Threading.Monitor]::Enter($domain)
    try {
        if ($null -eq $domain.GetData('RunningSteps')) { $domain.SetData('RunningSteps', [ordered]@{}) }
        if ($script:IsTerminal -and $domain.GetData('RunningSteps').Count) { [Console]::Error.Write("`r`e[K") }
        & $Action $domain.GetData('RunningSteps')
    }
    finally { [Threading.Monitor]::Exit($domain) }
}

# For with-deadline.sh. The caller holds the lock of Use-RunningStep.
function Save-RunningStep {
    param([Collections.IDictionary] $Steps)
    if ($env:VM_RUNNING_STEPS) { [IO.File]::WriteAllLines($env:VM_RUNNING_STEPS, [string[]]@($Steps.Keys)) }
}

# Returns the step's clock.
function Start-Step {
    param([string] $Name)
    $clock = [Diagnostics.Stopwatch]::StartNew()
    Use-RunningStep {
        $args[0][$Name] = $clock
        Save-RunningStep $args[0]
    }
    $clock
}

# Reports how long a step took, also in the file that VM_STEP_LOG names.
function Complete-Step {
    param([string] $Name, [string] $Outcome)
    $label = $Outcome ? "${Name}: $Outcome" : $Name
    Use-RunningStep {
        $seconds = $args[0][$Name].Elapsed.TotalSeconds
        [Console]::Error.WriteLine(('{0,7:n1} s  {1}' -f $seconds, $label))
        if ($env:VM_STEP_LOG) { [IO.File]::AppendAllText($env:VM_STEP_LOG, "$seconds`t$Name`n") }
        $args[0].Remove($Name)
        Save-RunningStep $args[0]
    }
}

# On a terminal this replaces the last line, which must not wrap.
function Write-RunningStep {
    Use-RunningStep {
        $line = $args[0].GetEnumerator() | Join-String { "$($_.Key) ($([int]$_.Value.Elapsed.TotalSeconds) s)" } -Separator ', '
        if ($line) { [Console]::Error.Write($script:IsTerminal ? "`e[?7l      ...  $line`e[?7h" : "      ...  $line`n") }
    }
}

# Writes the running steps until the caller disposes of the result.
function Start-ProgressReport {
    $report = [powershell]::Create().AddScript({
            . $args[0]
            while ($true) {
                Start-Sleep -Seconds ($script:IsTerminal ? 1 : 30)
                Write-RunningStep
            }
        }).AddArgument($PSCommandPath)
    $null = $report.BeginInvoke()
    $report
}
