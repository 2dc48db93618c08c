<#
.SYNOPSIS
    Waits until a condition holds, and fails if it does not in time.
.DESCRIPTION
    Between two runs of the condition, it waits as long as the last one took, from 20 to 250 ms. Errors are not caught.
.EXAMPLE
    Wait-Until { Get-AppVersion cache -Node $nodes } -Is { $_.Count -eq 6 } -Because 'three nodes have both versions'

    Waits for the versions, and returns them.
#>
function Wait-Until {
    [CmdletBinding()]
    param(
        # Returns whether the wait is over, or with -Is the value to test.
        [Parameter(Mandatory, Position = 0)]
        [scriptblock] $Condition,

        # Tests the condition's value, which is $_. The value that passes is returned.
        [scriptblock] $Is,

        # What is expected, for the error message.
        [Parameter(Mandatory)]
        [string] $Because,

        # How long to wait.
        [int] $TimeoutSeconds = 30
    )
    $clock = [Diagnostics.Stopwatch]::StartNew()
    while ($true) {
        $start = $clock.ElapsedMilliseconds
        $answer = & $Condition
        $verdict = $Is ? $Is.InvokeWithContext($null, [psvariable]::new('_', $answer)) : $answer
        if ($verdict) { break }
        if ($clock.Elapsed.TotalSeconds -gt $TimeoutSeconds) {
            throw (New-TestbedError WaitTimeout OperationTimeout $Because (
                    "Timed out after $TimeoutSeconds s: $Because$($Is ? ". The last value: $($answer -join '; ')" : '')"))
        }
        [Threading.Thread]::Sleep([math]::Clamp([int]($clock.ElapsedMilliseconds - $start), 20, 250))
    }
    if ($Is) { $answer }
}
