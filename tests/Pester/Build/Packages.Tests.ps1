# build.sh installs packages without starting or enabling services, and vmproxy's own package spares guests and data.
# See package-sandbox.sh for the commands used here.

BeforeAll {
    function Invoke-Sandbox {
        param([string[]] $Line)
        $log = Join-Path $TestDrive 'sandbox.log'
        & (Join-Path $PSScriptRoot 'package-sandbox.sh') ($Line -join "`n") 2>$log
        if ($LASTEXITCODE -ne 0) { throw "The sandbox exited with status ${LASTEXITCODE}: $(Get-Content $log -Raw)" }
    }

    $status = 'dpkg-query --show --showformat ''${db:Status-Status}\n'' afl++'
}

Describe 'Package installation by build.sh' -Tag Long {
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

Describe "The Debian package's maintainer scripts" -Tag Integration {
    It 'refuse a removal while guests run' {
        Invoke-Sandbox 'fake_node /usr/bin/vmproxy', 'mkdir /run/vmproxy/guests/1', 'maintain prerm remove' |
            Should -Be 'prerm failed'
    }

    It 'stop an idle daemon, and keep data and keys through a purge' {
        Invoke-Sandbox @(
            'fake_node /usr/bin/vmproxy', 'maintain prerm remove', 'maintain postrm remove', 'maintain postrm purge'
            'cat /var/lib/vmproxy/data /etc/vmproxy/key'
        ) | Should -Be @(
            'stop vmproxy.service vmproxy-guests.service', 'uninstall-network', 'disable --quiet vmproxy.service', 'data', 'key'
        )
    }

    It 'leave a copied daemon alone' {
        Invoke-Sandbox @(
            'fake_node /opt/vmproxy/vmproxy', 'ln -sf /opt/vmproxy/vmproxy /usr/local/bin', 'maintain postinst configure'
            'maintain prerm remove', 'maintain postrm remove', 'maintain postrm purge', 'readlink /usr/local/bin/vmproxy'
        ) | Should -Be '/opt/vmproxy/vmproxy'
    }

    It 'refuse an upgrade that would cost a node without a fleet key its peers' {
        $state = '/var/lib/vmproxy/state'
        Invoke-Sandbox @(
            'fake_node /usr/bin/vmproxy', "mkdir -p $state", 'maintain preinst upgrade', 'echo with peers'
            "cp tests/StoredFiles/ccea9d24/state/peers.json $state", 'maintain preinst upgrade', 'echo with a key'
            "cp tests/StoredFiles/ccea9d24/state/fleet.json $state", 'maintain preinst upgrade'
        ) | Should -Be 'with peers', 'preinst failed', 'with a key'
    }

    It 'restart the daemon in an upgrade only if the new one can take over' {
        Invoke-Sandbox @(
            'fake_node /usr/bin/vmproxy', 'mkdir /run/vmproxy/guests/1', 'maintain prerm upgrade', 'maintain postrm upgrade'
            'touch /run/rejected', 'maintain postinst configure', 'rm /run/rejected', 'maintain postinst configure'
        ) | Should -Be 'check', 'postinst failed', 'check', 'restart vmproxy.service'
    }
}
