# A fleet of the previous release gets this build's daemon, one node at a time and under load. './build.sh compat' repeats
# the steps on three nodes, with a native build of any commit and with its module.

Describe 'A fleet of <_>' -Tag DataSafety -ForEach abdca0c4 {
    BeforeAll {
        $root = Convert-Path "$PSScriptRoot/../../.."
        Import-Module "$root/tests/Compat/VersionManager.Compat.psm1"
    }

    It 'keeps its guests, requests and writes while its daemons are replaced' {
        git -C $root cat-file -e $_ 2>$null
        if ($LASTEXITCODE -ne 0) { Set-ItResult -Skipped -Because "the git history of this checkout lacks $_" }
        $earlier = "$root/out/compat/$_-managed"
        $output = & "$root/tests/StoredFiles/build-release.sh" $_ $earlier 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
        $env:VM_TESTBED_PROGRAMS = "$earlier/vmproxy"

        Invoke-CompatibilityRun -Earlier $earlier -Artifacts "$root/out" -Nodes 2 -MixedSeconds 1 -TimeoutSeconds 240 |
            Select-Object -Last 1 | Should -BeLike 'Passed*'
    }
}
