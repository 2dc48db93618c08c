# Programs written against a release keep working. Never edit a file in Releases to make this pass: restore what is missing.
# Removed.txt has the deliberate breaks, each of which needs an upgrade step in CHANGELOG.md.

BeforeDiscovery {
    $releases = Get-ChildItem "$PSScriptRoot/Releases" | ForEach-Object { @{ Release = $_.BaseName; Path = $_.FullName } }
}

Describe 'The public surface' -Tag Unit {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        $current = [Collections.Generic.HashSet[string]]::new([string[]](& "$PSScriptRoot/Get-PublicSurface.ps1"))

        # A parameter set that requires fewer parameters accepts the same calls.
        function Test-Relaxed([string] $Fact) {
            if ($Fact -notmatch '^(cmdlet \S+ requires only) \((.*)\)$') { return $false }
            $subject, $required = $Matches[1], (-split $Matches[2])
            $sets = @($current) -like "$subject (*" -replace '.*\(|\)'
            $sets.Where({ -not (-split $_).Where({ $_ -notin $required }) }).Count -gt 0
        }
    }

    It 'contains that of <Release>' -ForEach $releases {
        $removed = Get-Content "$PSScriptRoot/Removed.txt"
        $released = (Get-Content $Path).Where({ $_ -cnotin $removed })

        $released | Should -Not -BeNullOrEmpty
        ($released | Where-Object { -not ($current.Contains($_) -or (Test-Relaxed $_)) }) -join "`n" | Should -BeNullOrEmpty
    }
}
