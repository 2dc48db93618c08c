# build.sh installs packages without starting or enabling services. See package-sandbox.sh for the commands used here.

BeforeAll {
    function Invoke-Sandbox {
        param([string[]] $Line)
        $log = Join-Path $TestDrive 'sandbox.log'
        & (Join-Path $PSScriptRoot 'package-sandbox.sh') ($Line -join "`n") 2>$log
        if ($LASTEXITCODE -ne 0) { throw "The sandbox exited with status ${LASTEXITCODE}: $(Get-Content $log -Raw)" }
    }

    $status = 'dpkg-query --show --showformat ''${db:Status-Status}\n'' afl++'
}

Describe 'Package installation by build.sh' -Tag Recipes {
    It 'starts and enables nothing, and neither does a later upgrade' {
        Invoke-Sandbox 'build', $status, 'services', 'make_package afl++ dependency 2', 'apt_install afl++', 'services' |
            Should -Be 'installed'
    }

    It "keeps the user's policy-rc.d, and the services of a package that it upgrades" {
        Invoke-Sandbox @(
            'apt_install dependency', 'make_package dependency "" 2', 'make_package afl++ "dependency (>= 2)" 2'
            'cp /usr/sbin/policy-rc.d /run/policy', 'build', 'cmp /usr/sbin/policy-rc.d /run/policy', 'services'
        ) | Should -Be 'dependency.service', 'dependency.socket', 'dependency.timer', 'S01dependency', 'dependency start'
    }

    It "does not revive the services of a removed package, but keeps the user's own unit of the same name" {
        Invoke-Sandbox @(
            'apt_install afl++', 'cp /usr/lib/systemd/system/afl.service /etc/systemd/system'
            'ln -sf ../afl.service /etc/systemd/system/multi-user.target.wants'
            'dpkg --remove afl++ dependency >&2', ': >/run/invoked', 'build', 'services'
        ) | Should -Be 'afl.service'
    }

    It 'enables nothing after <Cause>, even when <Repair> completes the installation' -ForEach @(
        @{ Cause = 'a failure'; Command = 'exit 1'; Repair = 'dpkg --configure -a' }
        @{ Cause = 'Ctrl-C'; Command = 'kill -INT 0'; Repair = 'dpkg --configure -a' }
        @{ Cause = 'SIGTERM'; Command = 'kill -TERM 0'; Repair = 'dpkg --configure -a' }
        @{ Cause = 'SIGKILL'; Command = 'kill -KILL 0'; Repair = 'build' }
    ) {
        Invoke-Sandbox @(
            "echo '$Command' >/run/before-dependency"
            # The pipe closes when the last process of the build has exited.
            'build 2>&1 | cat >&2 || echo failed', $status, 'services'
            'rm /run/before-dependency', "$Repair >&2", $status, 'services'
        ) | Should -Be 'failed', 'unpacked', 'installed'
    }
}
