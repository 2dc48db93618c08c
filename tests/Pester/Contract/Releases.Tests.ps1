# Programs written against a release keep working. Never edit a file in Releases to make this pass: restore what is missing.

BeforeDiscovery {
    $releases = Get-ChildItem "$PSScriptRoot/Releases" | ForEach-Object { @{ Release = $_.BaseName; Path = $_.FullName } }
}

Describe 'The public surface' -Tag Unit {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        $current = [Collections.Generic.HashSet[string]]::new([string[]](& "$PSScriptRoot/Get-PublicSurface.ps1"))
    }

    It 'contains that of <Release>' -ForEach $releases {
        $released = Get-Content $Path

        $released | Should -Not -BeNullOrEmpty
        ($released | Where-Object { -not $current.Contains($_) }) -join "`n" | Should -BeNullOrEmpty
    }
}
