# CI's own time limit.

Describe 'with-deadline.sh' -Tag Unit {
    BeforeAll {
        $build = Convert-Path "$PSScriptRoot/../../../scripts/build"
        $PSNativeCommandUseErrorActionPreference = $false
    }

    It 'exits with the status <_> of a command that is in time' -ForEach 0, 3 {
        & "$build/with-deadline.sh" 600 sh -c "exit $_"

        $LASTEXITCODE | Should -Be $_
    }

    It 'names a command that has no steps' {
        $output = & "$build/with-deadline.sh" 0.1 sleep 600 2>&1

        $LASTEXITCODE | Should -Be 124
        "$($output[-1])".Trim() | Should -Be 'sleep 600'
    }

    It 'stops and names the suites that are still running' {
        # The timer expires when the suites are in the state to test, however slow the machine is.
        $null = New-Item "$TestDrive/timer/sleep" -Force -Value @"
#!/bin/sh
[ `$1 = 5000 ] || exec /bin/sleep `$1
until [ -s $TestDrive/hung ] && [ -e $TestDrive/finished ]; do /bin/sleep 0.1; done
"@
        chmod +x "$TestDrive/timer/sleep"
        Set-Content "$TestDrive/run.ps1" @"
`$out = '$TestDrive'
. $build/Progress.ps1
. $build/Tests.ps1
Invoke-Suite (New-Suite Quick true), (New-Suite Hung sh '-c', 'echo `$`$ >$TestDrive/hung; exec sleep 600') |
    ForEach-Object { New-Item $TestDrive/finished }
"@

        $output = env "PATH=$TestDrive/timer:$env:PATH" VM_STEP_LOG= "$build/with-deadline.sh" 5000 `
            "$PSHOME/pwsh" -NoProfile -File "$TestDrive/run.ps1" 2>&1

        $LASTEXITCODE | Should -Be 124
        $output[-2, -1].ForEach{ "$_".Trim() } |
            Should -Be 'The deadline of 5000 s has passed. These were still running:', 'Hung'
        "/proc/$(Get-Content "$TestDrive/hung")" | Should -Not -Exist
    }
}
