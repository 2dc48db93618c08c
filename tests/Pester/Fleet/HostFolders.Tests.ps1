# Debian's redis-server with its data in the operator's folders, and its clients on the host's Unix socket.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    Import-Module (Join-Path $PSScriptRoot '../../../module/testbed/VersionManager.Testbed.psd1')
    # A node of its own, because the last test uninstalls the daemon.
    $testbed = "folders-$PID"
    $machine = New-VmTestbed -Name $testbed -Nodes 1 -Temporary
    $node = ($machine | Connect-VmNode).Name
    $null = Install-VmNode -Node $node -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
    $socket = '/run/kv/redis.sock'
    $data = '/var/lib/kv/main'

    function Invoke-RedisCommand([string] $Command) { Invoke-Host $machine "runuser -u daemon -- redis-cli -s $socket $Command" }
    function Invoke-Guest([string] $Version, [string] $Command) {
        Invoke-VmGuest kv $Version -Node $node -Command sh, -c, "($Command) 2>&1 || true"
    }
    function Stop-Kv([string] $Version, [switch] $RemoveState) {
        Stop-AppVersion kv $Version -Node $node -NotObsolete -DrainSec 0 -Force `
            -Accept Access, Loss, WrongResult -RemoveState:$RemoveState -WarningAction Ignore
    }
    function Start-Kv([string] $Version) { New-VmGuest kv $Version -Node $node -ErrorAction Stop }
    function Assert-NoStart([string] $Reason) {
        { Start-Kv 1.0 } | Should -Throw $Reason
        # The node would try again by itself.
        $null = Stop-AppUpgrade kv 1.0 -Node $node -Confirm:$false
    }
    function Publish-Kv([string] $Version) {
        $start = '/usr/bin/redis-server', '--port', '7321', '--dir', $data, '--unixsocket', $socket, '--unixsocketperm', '777',
            '--save', '3600 1'
        $path = (New-Item -ItemType Directory "$TestDrive/$Version").FullName
        Set-Content "$path/README" $Version
        $null = New-AppRelease $path kv $Version $start -Port tcp/7321 -User nobody -State /var/lib/kv, $data -ReadOnlyRoot
        $null = Publish-AppVersion $path -Node $node -NoStart
    }

    $null = Invoke-Host $machine (@'
mkdir -p /var/lib/own/data /var/lib/own/disk /var/lib/own/archive
mount -t tmpfs none /var/lib/own/disk
mount -t tmpfs none /var/lib/own/archive
chown nobody /var/lib/own/data /var/lib/own/archive
runuser -u nobody -- redis-server --port 7322 --bind 127.0.0.1 --dir /var/lib/own/data --daemonize yes --pidfile /tmp/kv.pid
until redis-cli -p 7322 SET greeting hello; do sleep 0.1; done
'@)
    Publish-Kv 1.0
    Set-AppFolder kv State /var/lib/own/data -GuestPath $data -Version 1.0 -Node $node
    Set-AppFolder kv Shared /var/lib/own/archive -GuestPath /var/lib/kv/archive -Node $node
    Set-AppFolder kv Socket $socket -Node $node
}

AfterAll {
    if ($node) { Disconnect-VmNode $node -ErrorAction Ignore }
    Remove-VmTestbed -Name $testbed
}

Describe 'A version with host folders' -Tag Integration {
    It 'does not start while a server of the host has its data' {
        Assert-NoStart '*state is in use*redis-server*'

        Invoke-Host $machine 'ls -A /var/lib/own/data; ls -A /run/kv 2>/dev/null || true' | Should -BeNullOrEmpty
    }

    It 'serves that data at the host''s socket once the server has stopped' {
        $null = Invoke-Host $machine 'p=$(cat /tmp/kv.pid); redis-cli -p 7322 SHUTDOWN SAVE
            while [ -e /proc/$p/cwd ]; do sleep 0.1; done'
        $null = Start-Kv 1.0

        Invoke-RedisCommand 'GET greeting' | Should -Be hello
        Invoke-Host $machine 'flock -n /var/lib/own/data true || echo locked' | Should -Be locked
        (Get-AppVersion kv -Node $node).StatePath[1] | Should -Be /var/lib/own/data
        (Get-AppFolder kv -Node $node | Where-Object HostPath -EQ /var/lib/own/data).Bytes | Should -BeGreaterThan 0
    }

    It 'writes only to its state, shared and temporary folders' {
        Invoke-Guest 1.0 'touch /var/tmp/lost' | Should -BeLike '*Read-only file system*'
        Invoke-Guest 1.0 'touch /tmp/a /dev/shm/a /var/lib/kv/a /var/lib/kv/archive/a' | Should -BeNullOrEmpty
        Invoke-Host $machine 'ls /var/lib/own/archive' | Should -Be a
    }

    It 'gives a new version the disk, a view of the old data, and the socket' {
        Set-AppFolder kv Disk /var/lib/own/disk -Node $node
        Publish-Kv 2.0
        $null = New-VmGuest kv 2.0 -Node $node -Accept StateNotCopied -ErrorAction Stop 3>$null

        Wait-Until { Invoke-RedisCommand DBSIZE } -Is { $_ -eq '0' } -Because 'the socket follows the new version'
        Invoke-RedisCommand 'SET greeting again' | Should -Be OK
        Invoke-RedisCommand SAVE | Should -Be OK
        Invoke-Host $machine 'ls /var/lib/own/disk/vmproxy-state/kv/2.0/1' | Should -Be dump.rdb
        Invoke-Guest 2.0 'ls /run/vm/placed/1.0/1' | Should -Be dump.rdb
        Invoke-Guest 2.0 'touch /run/vm/placed/1.0/1/a' | Should -BeLike '*Read-only file system*'
        Invoke-Guest 2.0 'ls -A /var/lib/own/data' | Should -BeNullOrEmpty
    }

    It 'loses the state on the disk with -RemoveState, and the socket returns to the old version' {
        { Remove-AppFolder kv State /var/lib/own/data -Version 1.0 -Node $node -Force -ErrorAction Stop } |
            Should -Throw '*Stop it*'
        Stop-Kv 2.0 -RemoveState

        Invoke-Host $machine 'ls -A /var/lib/own/disk/vmproxy-state/kv' | Should -BeNullOrEmpty
        Invoke-RedisCommand 'GET greeting' | Should -Be hello
    }

    It 'does not start without its data, or without the disk of a shared folder' {
        Stop-Kv 1.0
        Invoke-Host $machine 'ls -A /run/kv' | Should -BeNullOrEmpty

        $null = Invoke-Host $machine 'mv /var/lib/own/data /var/lib/own/away'
        Assert-NoStart '*/var/lib/own/data is missing*'
        $null = Invoke-Host $machine 'mv /var/lib/own/away /var/lib/own/data; umount /var/lib/own/archive'
        Assert-NoStart '*Nothing is mounted at /var/lib/own/archive*'

        Get-AppFolder kv -Node $node -WarningAction Ignore | Where-Object Kind -EQ Shared | Remove-AppFolder -Force
        $null = Start-Kv 1.0
        Invoke-RedisCommand 'GET greeting' | Should -Be hello
    }

    It 'keeps the operator''s folder when the daemon is uninstalled, and says so' {
        Uninstall-VmNode $node -RemoveState -Force -WarningVariable warnings -WarningAction SilentlyContinue

        "$warnings" | Should -BeLike '*kv 1.0 is kept in /var/lib/own/data*'
        Invoke-Host $machine 'ls -A /var/lib/own/data' | Should -Be dump.rdb
        Invoke-Host $machine 'ls -A /run/kv' | Should -BeNullOrEmpty
    }
}
