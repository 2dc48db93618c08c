# How build.ps1 orders its suites and counts their results. The suites here are shell commands.

Describe 'The runner of suites' -Tag Unit {
    BeforeAll {
        $out = "$TestDrive"
        $null = New-Item "$out/test-results" -ItemType Directory
        . "$PSScriptRoot/../../../scripts/build/Tests.ps1"
        function Start-Step { [Diagnostics.Stopwatch]::StartNew() }
        function Complete-Step { }

        function New-ShellSuite([string] $Name, [string] $Cases = '<testcase name="a"/>', [string] $Command = ':') {
            New-Suite $Name sh '-c', "echo '<testsuite>$Cases</testsuite>' >`$0; $Command"
        }
    }

    It 'counts a suite <Kind> as <Failed> failed' -ForEach @(
        @{ Kind = 'that skips all its tests'; Failed = 0; Cases = '<testcase name="a"><skipped/></testcase>'; Command = ':' }
        @{ Kind = 'that prints a failure'; Failed = 0; Cases = '<testcase name="a"/>'; Command = 'echo "[-] Describe a"' }
        @{ Kind = 'without a test'; Failed = 1; Cases = ''; Command = ':' }
        @{ Kind = 'that crashes after a test'; Failed = 1; Cases = '<testcase name="a"/>'; Command = 'exit 3' }
    ) {
        (Invoke-Suite (New-ShellSuite counted $Cases $Command)).Failed | Should -Be $Failed
    }

    It 'reports the error of a failed block first' {
        $log = 'echo "[-] Describe a failed"; echo no server; exit 1'

        $result = Invoke-Suite (New-ShellSuite blocked '<testcase name="a"><failure/></testcase>' $log)

        $result.Failures[0, 1].Trim() | Should -Be '[-] Describe a failed', 'no server'
    }

    It 'starts another suite before a third scenario' {
        $untilThird = "until [ -e $out/test-results/DataSafety.c.xml ]; do sleep 0.1; done"
        $suites = @(
            New-ShellSuite DataSafety.a -Command $untilThird
            New-ShellSuite DataSafety.b -Command $untilThird
            New-ShellSuite DataSafety.c -Command "test -e $out/test-results/ServerCases.d.xml"
            New-ShellSuite ServerCases.d
        )

        (Invoke-Suite $suites).Failed | Should -Be 0, 0, 0, 0
    }

    It 'starts no suite beside one that runs alone' {
        $suites = @(
            New-ShellSuite before -Command "sleep 0.5; touch $TestDrive/before"
            New-ShellSuite alone -Command "test -e $TestDrive/before && sleep 0.5 && touch $TestDrive/alone"
            New-ShellSuite after -Command "test -e $TestDrive/alone"
        )
        $suites[1].RunsAlone = $true

        (Invoke-Suite $suites).Failed | Should -Be 0, 0, 0
    }
}
