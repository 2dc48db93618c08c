# The testbed's power cut loses exactly the writes that were not flushed, and its disks leave nothing behind. Needs root.

BeforeAll {
    $manifest = Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1'
    $name = "cut-$PID"

    function Restore-Power {
        param([pscustomobject] $Node)
        Start-TestbedNode -Testbed $name -Node n1 -Address $Node.Address
        Wait-TestbedNode -Testbed $name -Node n1 -Deadline (Get-Date).AddSeconds(120)
    }

    # The kernel's name for the file of a loop device that outlived its folder is just /image.
    function Get-LoopDevice {
        losetup --list --noheadings --output 'NAME,BACK-FILE' | Select-String "/vm-testbed-$name/|\s/image\b"
    }

    function Assert-NothingLeft {
        Wait-Until { -not (Get-LoopDevice) } -Because 'the loop devices are free'
        Select-String "/vm-testbed-$name/" /proc/self/mounts | Should -BeNullOrEmpty
        Get-TestbedFolder $name | Should -Not -Exist
    }
}

Describe 'A power cut under a Redis client' {
    BeforeAll {
        # The second node starts later, and so has a copy of the first one's mount.
        $machine, $second = New-VmTestbed $name -Nodes 2 -DiskMegabytes 256 -DiskFileSystem ext4 -Temporary
        function Start-Daemon {
            $machine | Connect-VmNode -TimeoutSec 120 -Force -ErrorAction Stop |
                Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -ErrorAction Stop
        }
        $null = Start-Daemon
        $null = New-Item "$TestDrive/1.0/redis.conf" -Force -Value "protected-mode no`n"
        $null = New-AppRelease "$TestDrive/1.0" cache 1.0 -Recipe redis |
            Publish-AppVersion -Node $machine.Name -ErrorAction Stop | Wait-AppUpgrade -ErrorAction Stop

        # Increments a key until the power is cut. Returns the last value that was acknowledged, and the value after the restart.
        function Invoke-CutUnderWrite {
            param([string] $Key)
            $log = "$TestDrive/$Key"
            $arguments = '-h', $machine.Address, '-r', '-1', '-i', '0.002', 'INCR', $Key
            $client = Start-Process redis-cli $arguments -RedirectStandardOutput $log -PassThru
            try {
                Wait-Until { (Get-Content $log) -contains '100' } -Because '100 writes are acknowledged' -TimeoutSeconds 120
                Stop-TestbedNode -Testbed $name -Node n1
            }
            finally { $client.Kill(); $client.WaitForExit() }
            Restore-Power $machine
            $null = Start-Daemon
            $ping = {
                $response = "$(timeout 10 redis-cli -h $machine.Address PING 2>&1)"
                $output = 'tail -n 20 /var/lib/vmproxy/guests/cache/1.0/log; tail -n 5 /var/log/vmproxy.log'
                $response -eq 'PONG' ? $response : "$response $(Invoke-VmTestbedCommand $machine $output -AllowFailure)"
            }
            # Redis refuses a file whose unflushed end is damaged, and then serves none of its writes.
            $state = Wait-Until $ping -Is { "$_" -match '^PONG$|Bad file format' } -Because 'Redis is back' -TimeoutSeconds 120
            $stored = $state -eq 'PONG' ? (redis-cli -e -h $machine.Address GET $Key) : 0
            Write-Information "After the cut: $state" -InformationAction Continue
            @{ Acknowledged = [int](Get-Content $log)[-1]; Stored = [int]$stored }
        }
    }

    AfterAll {
        Disconnect-VmNode "$name-n1" -ErrorAction Ignore
        Remove-VmTestbed $name
    }

    It 'loses no acknowledged write with the fsync of the recipe' {
        $counter = Invoke-CutUnderWrite -Key synced

        # One write may have been in flight.
        $counter.Stored - $counter.Acknowledged | Should -BeIn 0, 1
    }

    It 'loses acknowledged writes once the fsync is removed' {
        redis-cli -h $machine.Address CONFIG SET appendfsync no | Should -Be OK

        $counter = Invoke-CutUnderWrite -Key unsynced

        $counter.Stored | Should -BeLessThan $counter.Acknowledged
    }

    It 'leaves the disk of another node alone, even if that is mounted in its place' {
        Invoke-Tool mount --bind "$($second.Folder)/var/lib/vmproxy" "$($machine.Folder)/var/lib/vmproxy"
        try { { Stop-TestbedNode -Testbed $name -Node n1 } | Should -Throw '*is not the loop mount of*' }
        finally { Invoke-Tool umount "$($machine.Folder)/var/lib/vmproxy" }

        Invoke-Host $second 'cd /var/lib/vmproxy; echo works >file; sync file; ls; cat file' | Should -Be file, works
    }

    It 'leaves nothing behind if the testbed is removed while the node is off' {
        Stop-TestbedNode -Testbed $name -Node n1

        Remove-VmTestbed $name

        Assert-NothingLeft
    }
}

Describe 'A testbed with ext4 disks' {
    AfterEach { Remove-VmTestbed $name }

    It 'is removed by the next run after its own was killed' {
        $start = "New-VmTestbed $name -Nodes 1 -DiskMegabytes 16 -DiskFileSystem ext4 -Temporary"
        $killed = "Import-Module '$manifest'; `$null = $start; losetup --list >'$TestDrive/loops'; Stop-Process -Id `$PID"
        & (Join-Path $PSHOME pwsh) -NoProfile -Command $killed
        "$TestDrive/loops" | Should -FileContentMatch "/vm-testbed-$name/"

        Use-VmTestbed {} -Nodes 1 -WarningAction SilentlyContinue

        Assert-NothingLeft
    }

    It 'names the cause on a machine without loop devices, where other testbeds still start' {
        Set-Content "$TestDrive/start.ps1" @"
Import-Module '$manifest'
try { New-VmTestbed $name -Nodes 1 -DiskMegabytes 16 -DiskFileSystem ext4 } catch { `$_.FullyQualifiedErrorId }
New-VmTestbed $name -Nodes 1 -DiskMegabytes 16 | Invoke-VmTestbedCommand -Command hostname
Remove-VmTestbed $name
"@
        # Only this mount namespace loses the devices. Its own /run/netns keeps the machine's unchanged.
        $hide = 'mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns && ' +
            'for device in /dev/loop*; do mount --bind /dev/null "$device" || exit; done; exec "$@"'

        $said = unshare --mount sh -c $hide sh (Join-Path $PSHOME pwsh) -NoProfile -File "$TestDrive/start.ps1"

        $said | Should -Be LoopDeviceUnavailable, "$name-n1"
        Assert-NothingLeft
    }

    It 'needs a size' {
        { New-VmTestbed $name -DiskFileSystem ext4 } | Should -Throw '*-DiskMegabytes*' -ErrorId DiskTooSmall
    }
}
