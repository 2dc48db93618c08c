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

    It 'stops CI, names the suites that are still running, and starts no further task' {
        $null = New-Item "$TestDrive/scripts/build", "$TestDrive/.ci" -ItemType Directory
        Copy-Item "$build/with-deadline.sh" "$TestDrive/scripts/build"
        Copy-Item "$build/../../.ci/run" "$TestDrive/.ci"
        # The timer expires when the suites are in the state to test, however slow the machine is.
        $null = New-Item "$TestDrive/timer/sleep" -Force -Value @"
#!/bin/sh
[ `$1 = 5000 ] || exec /bin/sleep `$1
until [ -s $TestDrive/hung ] && [ -e $TestDrive/finished ]; do /bin/sleep 0.1; done
"@
        Set-Content "$TestDrive/build.sh" '#!/bin/sh', 'echo $1 >>tasks', "exec $PSHOME/pwsh -NoProfile -File run.ps1"
        chmod +x "$TestDrive/timer/sleep" "$TestDrive/build.sh"
        Set-Content "$TestDrive/run.ps1" @"
`$out = '$TestDrive'
. $build/Progress.ps1
. $build/Tests.ps1
Invoke-Suite (New-Suite Quick true), (New-Suite Hung sh '-c', 'echo `$`$ >$TestDrive/hung; exec sleep 600') |
    ForEach-Object { New-Item $TestDrive/finished }
"@

        # A job in the background of a script ignores SIGINT.
        $output = env --ignore-signal=INT "PATH=$TestDrive/timer:$env:PATH" "$TestDrive/.ci/run" 2>&1

        $LASTEXITCODE | Should -Be 124
        $output[-2, -1].ForEach{ "$_".Trim() } |
            Should -Be 'The deadline of 5000 s has passed. These were still running:', 'Hung'
        Get-Content "$TestDrive/tasks" | Should -Be test
        "/proc/$(Get-Content "$TestDrive/hung")" | Should -Not -Exist
    }
}
