# The tables with which .ci/run ends.

Describe 'Get-TimingReport' -Tag Unit {
    It 'ranks the cases, files and steps of both test frameworks' {
        . "$PSScriptRoot/../../../scripts/build/Tests.ps1"
        . "$PSScriptRoot/../../../scripts/build/Timings.ps1"
        Set-Content "$TestDrive/steps.tsv" "2.5`tShort step", "10`tLong step"
        Set-Content "$TestDrive/crashed.xml" '<testsuites>'
        Set-Content "$TestDrive/results.xml" @'
<testsuites><testsuite>
<testcase name="first" classname="/checkout/tests/Pester/A.Tests.ps1" time="3" />
<testcase name="second" classname="/checkout/tests/Pester/A.Tests.ps1" time="2" />
<testcase name="VersionManager.B.Third" classname="VersionManager.B" time="4" />
</testsuite></testsuites>
'@

        $lines = Get-TimingReport -StepLog "$TestDrive/steps.tsv" -ResultFolder $TestDrive -Count 2

        $lines -notmatch '==' -replace '^ *(\d+)\D\d s +', '$1 ' |
            Should -Be '4 B.Third', '3 first', '5 Pester/A.Tests.ps1', '4 B', '10 Long step', '2 Short step'
    }
}
