# The life of a testbed: its name, its removal after failures and killed runs, and its logs. Needs root.

BeforeAll {
    $manifest = (Resolve-Path "$PSScriptRoot/../../module/testbed/VersionManager.Testbed.psd1").Path
    Import-Module $manifest
    $name = "life-$PID"

    function Get-Leftover {
        Get-Item "/tmp/vm-testbed-$name", "/run/netns/vmt-$name-*" -ErrorAction Ignore
        Get-TestbedGroup $name
        ip -o link show | Select-String "vm-testbed-$name\b"
    }
}

Describe 'A testbed' {
    AfterEach { Remove-VmTestbed $name }

    It 'is removed when its script fails, and leaves its logs' -Tag Integration {
        $script = {
            param($hosts)
            $hosts | Invoke-VmTestbedCommand -Command 'umask 077; hostname >/var/log/own.log'
            $hosts[1] | Invoke-VmTestbedCommand -Command 'echo no luck >&2; exit 3'
        }

        { Use-VmTestbed $script -Name $name -Nodes 2 -LogPath "$TestDrive/logs" } |
            Should -Throw "*on $name-n2 exited with status 3: no luck" -ErrorId CommandFailed

        Get-Leftover | Should -BeNullOrEmpty
        Get-Content "$TestDrive/logs/$name/n*/var/log/own.log" | Should -Be "$name-n1", "$name-n2"
        (Get-Item "$TestDrive/logs/$name/n1/var/log/own.log").UnixMode | Should -BeLike '-rw-r*'
        grep -r 'PRIVATE KEY' "$TestDrive/logs" | Should -BeNullOrEmpty
    }

    It "keeps a host with systemd from this machine's units and kernel settings" -Tag Integration {
        $node = New-VmTestbed $name -Nodes 1 -Systemd -Temporary
        $files = "/etc/systemd/system/$name.service", "/var/tmp/$name"

        Invoke-VmTestbedCommand $node "touch $files && find /proc/sys/vm/swappiness /sys/kernel -maxdepth 0 -writable" |
            Should -BeNullOrEmpty

        $files | Should -Not -Exist
    }

    It 'is removed when the logs cannot be saved' -Tag Long {
        $null = New-Item "$TestDrive/file"

        $said = Use-VmTestbed { 'done' } -Name $name -Nodes 1 -LogPath "$TestDrive/file" 3>&1

        "$said" | Should -BeLike '*done The logs*were not saved*'
        Get-Leftover | Should -BeNullOrEmpty
    }

    It 'is removed after Ctrl-C' -Tag Long {
        $shell = [powershell]::Create().AddScript(
            "Import-Module '$manifest'; Use-VmTestbed { New-Item '$TestDrive/up'; Start-Sleep 600 } -Name $name -Nodes 1")
        $null = $shell.BeginInvoke()
        try { Wait-Until { Test-Path "$TestDrive/up" } -Because 'the script runs' -TimeoutSeconds 90 }
        finally { $shell.Stop(); $shell.Dispose() }

        Get-Leftover | Should -BeNullOrEmpty
    }

    It 'keeps its name and its hosts when another run asks for the name' -Tag Long {
        $node = New-VmTestbed $name -Nodes 1 -Temporary

        { Use-VmTestbed {} -Name $name } | Should -Throw "There is a testbed '$name' already*" -ErrorId TestbedExists

        (Get-VmTestbed $name).State | Should -Be Running
        (Get-VmTestbed $name).Hosts | Invoke-VmTestbedCommand -Command hostname | Should -Be "$name-n1"
        $node | Remove-VmTestbed
        Get-Leftover | Should -BeNullOrEmpty
    }

    It 'is removed by the next run after its own was killed' -Tag Long {
        $killed = "Import-Module '$manifest'; Use-VmTestbed { Stop-Process -Id `$PID } -Name $name -Nodes 1"
        & (Join-Path $PSHOME pwsh) -NoProfile -Command $killed

        (Get-VmTestbed $name).State | Should -Be Abandoned
        { New-VmTestbed $name } | Should -Throw '*left over from a run that was killed*Remove-VmTestbed*' -ErrorId TestbedExists
        $said = Use-VmTestbed { $args[0].Name } -Name $name -Nodes 1 3>&1

        "$said" | Should -BeLike "*Removing the testbed '$name'*$name-n1"
        Get-Leftover | Should -BeNullOrEmpty
    }

    It 'is reported as incomplete when only its folder is left' -Tag Long {
        $null = New-Item "/tmp/vm-testbed-$name" -ItemType Directory

        { New-VmTestbed $name } | Should -Throw '*left over from a killed run or a reboot*' -ErrorId TestbedExists
        (Get-VmTestbed $name).State | Should -Be Incomplete
        Get-VmTestbed $name | Remove-VmTestbed
        Get-Leftover | Should -BeNullOrEmpty
    }

    It 'accepts its key on a host whose root account is locked' -Tag Long {
        $node = New-VmTestbed $name -Nodes 1
        $null = Invoke-VmTestbedCommand $node 'passwd --lock root && grep -q ^root:! /etc/shadow'

        Stop-TestbedNode -Testbed $name -Node n1
        Start-TestbedNode -Testbed $name -Node n1 -Address $node.Address
        Wait-TestbedNode -Testbed $name -Node n1 -Deadline (Get-Date).AddSeconds(60)

        Invoke-VmTestbedCommand $node whoami | Should -Be root
    }
}
