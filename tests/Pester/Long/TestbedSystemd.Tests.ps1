# A testbed whose nodes boot with systemd. Each test continues from the one before. Needs root.

BeforeAll {
    Import-Module "$PSScriptRoot/../../../module/testbed/VersionManager.Testbed.psd1"
    $name = "boot-$PID"

    function Get-MachineState {
        find /etc/systemd/system /var/tmp /dev -maxdepth 2 -not -path '/dev/*/*' -not -name 'loop*' | Sort-Object
        Get-Content /etc/machine-id, /proc/sys/fs/file-max, /proc/sys/fs/nr_open, /proc/sys/kernel/core_pattern
    }

    function Invoke-Node([string] $Command) { Invoke-VmTestbedCommand $node $Command }

    $before = Get-MachineState
    $node = New-VmTestbed $name -Nodes 1 -Systemd -Temporary -DiskMegabytes 64 -DiskFileSystem ext4
}

AfterAll { Remove-VmTestbed $name }

Describe 'A testbed with systemd' -Tag Long {
    It 'runs only sshd and the journal at first' {
        Invoke-Node 'systemctl is-system-running --wait; cat /proc/1/comm' | Should -Be running, systemd
        (Invoke-Node 'systemctl list-units --type service,timer --plain --no-legend') -replace ' .*' |
            Should -Be ssh.service, systemd-journald.service
    }

    It "starts the packages' services" {
        $null = Invoke-Node 'systemctl enable --now redis-server postgresql && systemctl start etcd'

        Invoke-Node 'redis-cli ping; pg_isready -q && etcdctl put key value' | Should -Be PONG, OK
    }

    It 'stops units in order in a reboot, keeps their writes, and starts the enabled ones' {
        foreach ($unit in @{ Name = 'first'; After = '' }, @{ Name = 'second'; After = 'first.service' }) {
            $text = '[Unit]', "After=$($unit.After)", '[Service]', 'Type=oneshot', 'RemainAfterExit=yes',
                'ExecStop=sh -c "echo %N >>/var/lib/vmproxy/stopped"'
            $null = Invoke-Node "printf '%s\n' '$($text -join "' '")' >/etc/systemd/system/$($unit.Name).service"
        }
        $null = Invoke-Node 'systemctl start first second'

        Restart-TestbedNode -Testbed $name -Node n1

        Invoke-Node 'cat /var/lib/vmproxy/stopped' | Should -Be second, first
        Invoke-Node 'systemctl is-system-running --wait; redis-cli ping; pg_isready -q && systemctl is-active etcd || :' |
            Should -Be running, PONG, inactive
    }

    It 'stops no unit in a power cut' {
        $null = Invoke-Node 'systemctl start first'

        Stop-TestbedNode -Testbed $name -Node n1
        Start-TestbedNode -Testbed $name -Node n1 -Address $node.Address
        Wait-TestbedNode -Testbed $name -Node n1 -Deadline (Get-Date).AddSeconds(60)

        Invoke-Node 'cat /var/lib/vmproxy/stopped; systemctl is-system-running --wait' | Should -Be second, first, running
    }

    It 'changes nothing on this machine, and leaves its journal' {
        { Invoke-Node 'test -w /proc/sys/vm/swappiness || test -w /sys/kernel' } | Should -Throw -ErrorId CommandFailed
        Get-MachineState | Should -Be $before

        Remove-VmTestbed $name -LogPath $TestDrive

        Get-Content "$TestDrive/$name/n1/journal.log" -Raw | Should -BeLike '*Stopped second.service*'
        Get-TestbedGroup $name | Should -BeNullOrEmpty
    }
}
