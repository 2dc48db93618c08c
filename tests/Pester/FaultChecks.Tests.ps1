# Which failed requests the fault suite accepts.

BeforeAll {
    $faults = Import-Module (Join-Path $PSScriptRoot '../Faults/VersionManager.Faults.psm1') -PassThru

    # Checks a run in which a guest was killed from 5.00 to 5.02 s. The client started 0.1 s before the run's clock.
    function Get-Finding {
        param([hashtable] $Failure = @{}, [int] $Retried = 1, [int] $Wrong = 0)
        $line = @{
            operation = 'reading'; entry = '10.0.0.1'; seconds = 5.11; milliseconds = 40
            reason = '502 to a reading: {"code":"WriteFailed","versions":[{"outcome":"Unknown"}]}'
        }
        foreach ($key in $Failure.Keys) { $line[$key] = $Failure[$key] }
        $strike = @{ Fault = 'guest-killed'; Node = @{ Address = '10.0.0.1' }; Begun = 5.0; Ended = 5.02 }
        $run = @{ Started = 100.1; Strikes = @($strike); Notes = [Collections.Generic.List[string]]::new() }
        $readings = @{ kind = 'readings'; written = 10; wrong = $Wrong; retried = $Retried }
        $report = @{ Summary = @{ started = 100.0 }; Failures = @($line); Lines = @($readings) }
        & $faults { Get-RequestFault -Run $args[0] -Report $args[1] } $run $report
    }
}

AfterAll { $faults | Remove-Module }

Describe 'The check of a run in which a guest was killed' -Tag Unit {
    It 'accepts an unknown outcome of a write that was in flight' {
        Get-Finding | Should -BeNullOrEmpty
    }

    It 'rejects <Name>' -ForEach @(
        @{ Name = 'a failure before the kill'; Case = @{ Failure = @{ seconds = 4.9 } } }
        @{ Name = 'a failure after the guest exited'; Case = @{ Failure = @{ seconds = 5.2 } } }
        @{ Name = 'a failure at another node'; Case = @{ Failure = @{ entry = '10.0.0.2' } } }
        @{ Name = 'a failed query'; Case = @{ Failure = @{ operation = 'query' } } }
        @{ Name = 'an unsent write'; Case = @{ Failure = @{ reason = '502 WriteFailed "outcome":"Unsent"' } } }
        @{ Name = 'a write whose retry did not succeed'; Case = @{ Retried = 0 } }
        @{ Name = 'a write that is missing afterwards'; Case = @{ Wrong = 1 } }
    ) {
        @(Get-Finding @Case).Count | Should -Be 1
    }
}
