# Paths that users have been told to type.

BeforeAll {
    function Invoke-InCheckout([string] $Command) {
        $output = & "$PSHOME/pwsh" -NoProfile -WorkingDirectory "$PSScriptRoot/../../.." -Command $Command 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
        $output
    }
}

Describe 'The checkout' -Tag Unit {
    It 'imports the testbed from scripts/testbed' {
        Invoke-InCheckout 'Import-Module ./scripts/testbed/VersionManager.Testbed.psd1; (Get-Command Use-VmTestbed).Source' |
            Should -Be 'VersionManager.Testbed'
    }

    It 'describes and runs the fault suite as scripts/Start-FaultSuite.ps1' {
        $command = '(Get-Help ./scripts/Start-FaultSuite.ps1 -Parameter Handovers).description.Text
            try { ./scripts/Start-FaultSuite.ps1 -Application redis -Topology tls } catch { "$_" }; exit 0'

        "$(Invoke-InCheckout $command)" | Should -BeLike "Imports, restarts and exports*has no topology 'tls' for redis."
    }
}
