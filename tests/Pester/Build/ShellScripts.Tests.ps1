# Shell scripts pass shellcheck. A new script is found by its extension or its first line, even before it is committed.

BeforeAll {
    $root = (Resolve-Path (Join-Path $PSScriptRoot '../../..')).Path
    # Older than this check, and has findings.
    $exempt = 'module/testbed/node-init.sh'
    $git = '-C', $root, '-c', 'core.quotePath=false'
    $scripts = @(
        & git @git ls-files --cached --others --exclude-standard '*.sh' '*.bash'
        @(& git @git grep --untracked -I --no-color --line-number -E '^#!.*[/ ](ba|da)?sh( |$)') -match ':1:#!' -replace ':1:#!.*'
    ) | Sort-Object -Unique | Where-Object { $_ -notin $exempt } | ForEach-Object { Join-Path $root $_ }
}

Describe 'shellcheck' -Tag Unit {
    It 'has no finding in any script' {
        $scripts | Should -Contain "$root/build.sh"
        $findings = & shellcheck --external-sources --source-path=SCRIPTDIR --format=gcc @scripts 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($findings -join "`n")
    }
}
