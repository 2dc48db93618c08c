# The testbed's power cut loses exactly the writes that were not flushed, and its disks leave nothing behind. Needs root.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    $manifest = Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1'
    Import-Module $manifest
    $name = "cut-$PID"
    $ext4 = @{ DiskMegabytes = 256; DiskFileSystem = 'ext4'; Temporary = $true }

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

Describe 'A power cut under a Redis client' -Tag DataSafety {
    BeforeAll {
        Import-TestedModule
        $machine = New-VmTestbed $name -Nodes 1 @ext4
        function Start-Daemon {
            $machine | Connect-VmNode -TimeoutSec 120 -Force -ErrorAction Stop |
                Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -ErrorAction Stop
        }
        $null = Start-Daemon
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
}

Describe 'An ext4 disk' -Tag DataSafety {
    AfterEach { Remove-VmTestbed $name }

    It 'comes back while a later node has a copy of its mount, and is removed while it is off' {
        $first, $second = New-VmTestbed $name -Nodes 2 @ext4
        Invoke-VmTestbedCommand $first 'cd /var/lib/vmproxy && echo kept >file && sync file .'

        Stop-TestbedNode -Testbed $name -Node n1
        Restore-Power $first

        Invoke-VmTestbedCommand $first 'cd /var/lib/vmproxy && touch new && cat file' | Should -Be kept
        Invoke-VmTestbedCommand $second 'touch /var/lib/vmproxy/new && ls /var/lib/vmproxy' | Should -Be new
        Stop-TestbedNode -Testbed $name -Node n1
        Remove-VmTestbed $name
        Assert-NothingLeft
    }

    It 'is not shut down in place of the disk of another node' {
        $first, $second = New-VmTestbed $name -Nodes 2 @ext4
        Invoke-Tool mount --bind "$($second.Folder)/var/lib/vmproxy" "$($first.Folder)/var/lib/vmproxy"

        { Stop-TestbedNode -Testbed $name -Node n1 } | Should -Throw '*is not the loop mount of*'

        Invoke-VmTestbedCommand $second 'cd /var/lib/vmproxy && echo works >file && sync file && cat file' | Should -Be works
    }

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
