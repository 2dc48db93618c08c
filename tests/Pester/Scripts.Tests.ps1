# Every script of the repository passes PSScriptAnalyzer, where it is installed.

BeforeDiscovery {
    $root = (Resolve-Path (Join-Path $PSScriptRoot '../..')).Path
    $scripts = & git -C $root ls-files '*.ps1' '*.psm1' | ForEach-Object { @{ Name = $_; Path = Join-Path $root $_ } }
    $entryPoints = $scripts | Where-Object Name -Match '^(build|(scripts|tests|bench)/\w+-\w+)\.ps1$'
    $hasAnalyzer = [bool](Get-Module PSScriptAnalyzer -ListAvailable)
}

Describe 'PSScriptAnalyzer' -Tag Unit {
    if (-not $hasAnalyzer) {
        It 'has no finding in any script' { Set-ItResult -Skipped -Because 'PSScriptAnalyzer is not installed' }
        return
    }

    It 'has no finding in <Name>' -ForEach $scripts {
        $settings = Join-Path $PSScriptRoot '../../PSScriptAnalyzerSettings.psd1'
        # The analyzer does not see that -ForEach uses variables of BeforeDiscovery.
        $except = @(if ($Name -match '\.Tests\.ps1$|/DataSafety/.+/') { 'PSUseDeclaredVarsMoreThanAssignments' })
        $found = Invoke-ScriptAnalyzer -Path $Path -Settings $settings -ExcludeRule $except
        $found | ForEach-Object { "line $($_.Line): $($_.RuleName): $($_.Message)" } | Should -BeNullOrEmpty
    }
}

Describe '<Name>, which people call' -Tag Unit -ForEach $entryPoints {
    It 'says what it is for' {
        (Get-Help $Path).Synopsis | Should -Not -BeNullOrEmpty
    }
}
