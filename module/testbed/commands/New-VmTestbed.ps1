<#
.SYNOPSIS
    Starts a testbed: SSH hosts for trying a fleet, all on this machine.
.DESCRIPTION
    Each host has its own network namespace, mounts, process ids, host name, control groups and sshd. It sees this machine's
    programs, and has no route beyond the testbed. Host N is 10.77.K.N, and this machine is 10.77.K.254. Several testbeds can
    coexist, each with its files in /tmp/vm-testbed-NAME. Needs root.

    The testbed runs until Remove-VmTestbed. In a test, prefer Use-VmTestbed, which removes it for you.
.EXAMPLE
    $hosts = New-VmTestbed trial -Nodes 2
    $hosts | Connect-VmNode | Install-VmNode

    Starts two hosts, and installs the daemon on them.
.OUTPUTS
    One object per host: Name, Address, SshPort, UserName, KeyFile, KnownHostsPath, Testbed, Folder.
#>
function New-VmTestbed {
    [CmdletBinding(SupportsShouldProcess)]
    [OutputType([pscustomobject])]
    param(
        # Up to 24 lower-case letters, digits and hyphens.
        [Parameter(Position = 0)]
        [string] $Name = 'default',

        # The number of hosts.
        [ValidateRange(1, 32)]
        [int] $Nodes = 3,

        # The size of each host's disk for releases, state and guests, in memory. With 0, hosts use this machine's disk.
        [ValidateRange(0, 1048576)]
        [int] $DiskMegabytes = 0,

        # The delay of each host's link, each way. A packet between two hosts crosses two links.
        [ValidateRange(0, 10000)]
        [double] $DelayMilliseconds = 0,

        # The rate of each host's link; 0 for no limit.
        [ValidateRange(0, 100000)]
        [double] $MegabitsPerSecond = 0,

        # The share of packets that each host's link loses.
        [ValidateRange(0, 100)]
        [double] $LossPercent = 0,

        # A JSON file with an array of sites, in place of -Nodes. A site has its number of "nodes", and optionally a "link" for
        # each and an "uplink" to the other sites. Both take "delayMilliseconds", "megabitsPerSecond" and "lossPercent".
        [string] $Topology,

        # How long the hosts may take to start.
        [ValidateRange(1, 600)]
        [int] $TimeoutSeconds = 60,

        # Ties the testbed to this process. If the process exits without removing it, the next temporary testbed removes it.
        [switch] $Temporary,

        # The file system of the disks of -DiskMegabytes. Only ext4 loses unflushed writes in a power cut. It needs loop devices.
        [ValidateSet('tmpfs', 'ext4')]
        [string] $DiskFileSystem = 'tmpfs',

        # Boots the hosts with systemd. They can start the services of this machine's packages, and have none enabled at first.
        [switch] $Systemd
    )
    Assert-TestbedName $Name
    Assert-TestbedRoot
    $sites = @(if ($Topology) { Read-TestbedTopology $Topology })
    if ($sites) { $Nodes = ($sites | ForEach-Object { $_.nodes } | Measure-Object -Sum).Sum }
    $slow = $DelayMilliseconds -or $MegabitsPerSecond -or $LossPercent
    $ext4 = $DiskFileSystem -eq 'ext4'
    if ($ext4 -and $DiskMegabytes -lt 16) {
        throw (New-TestbedError DiskTooSmall InvalidArgument $Name '-DiskFileSystem ext4 needs -DiskMegabytes of 16 or more.')
    }
    Assert-TestbedTool -Ext4:$ext4 -Systemd:$Systemd -Compiler:($slow -or ($sites | Where-Object { $_['link'] -or $_['uplink'] }))
    if (-not $PSCmdlet.ShouldProcess("testbed $Name", "start $Nodes hosts")) { return }
    # One question covers all steps.
    $ConfirmPreference = 'None'

    if ($Temporary) { Remove-AbandonedTestbed }
    $folder = New-TestbedFolder $Name
    $complete = $false
    try {
        # Servers spend much of their start on flushing files.
        if ($env:VM_TESTBED_QUICK) { Invoke-Tool mount -t tmpfs -o mode=700 tmpfs $folder }
        if ($Temporary) { Set-TestbedOwner $Name }
        $keyFile = Join-Path $folder 'id_ed25519'
        $knownHosts = Join-Path $folder 'known_hosts'
        Invoke-Tool ssh-keygen -q -t ed25519 -N '' -C "testbed-$Name" -f $keyFile
        if (Test-Path /sys/fs/cgroup/cgroup.procs) { Set-Content -Path (Join-Path $folder 'cgroup-v2') -Value '' }
        if ($Systemd) { Set-Content -Path (Join-Path $folder 'systemd') -Value '' }

        Set-NeighbourLimit -Nodes $Nodes
        $subnet = New-TestbedSwitch -Name $Name
        if ($sites) { New-TestbedSite -Testbed $Name -Topology $sites }
        $all = foreach ($number in 1..$Nodes) {
            [pscustomobject]@{
                Name           = "$Name-n$number"
                Address        = "10.77.$subnet.$number"
                SshPort        = 22
                UserName       = 'root'
                KeyFile        = $keyFile
                KnownHostsPath = $knownHosts
                Testbed        = $Name
                Folder         = Join-Path $folder "n$number"
            }
        }
        Set-Content -Path (Join-Path $folder 'testbed.json') -Value (ConvertTo-Json @($all))
        $names = $all | ForEach-Object { "$($_.Address) $($_.Name)" }
        Set-Content -Path (Join-Path $folder 'hosts') -Value '127.0.0.1 localhost', $names

        $started = 0
        foreach ($node in $all) {
            Write-Progress "Testbed $Name" -Status "Starting $($node.Name)" -PercentComplete (100 * $started++ / $Nodes)
            if ($DiskMegabytes) {
                New-TestbedDisk -Testbed $Name -Node "n$started" -Megabytes $DiskMegabytes -FileSystem $DiskFileSystem
            }
            Start-TestbedNode -Testbed $Name -Node "n$started" -Address $node.Address
        }
        $deadline = (Get-Date).AddSeconds($TimeoutSeconds)
        foreach ($number in 1..$Nodes) { Wait-TestbedNode -Testbed $Name -Node "n$number" -Deadline $deadline }
        Write-Progress -Activity "Testbed $Name" -Completed

        $keys = foreach ($node in $all) {
            $key = (Get-Content -Path (Join-Path $node.Folder 'ssh/ssh_host_ed25519_key.pub')) -split ' '
            "$($node.Address) $($key[0]) $($key[1])"
        }
        Set-Content -Path $knownHosts -Value $keys
        if ($slow) {
            $link = @{
                DelayMilliseconds = $DelayMilliseconds; MegabitsPerSecond = $MegabitsPerSecond; LossPercent = $LossPercent
            }
            foreach ($number in 1..$Nodes) { Set-TestbedLink -Testbed $Name -Node "n$number" @link }
        }
        if ($sites) { Set-TestbedTopology -Testbed $Name -Topology $sites }
        $complete = $true
        $all
    }
    finally {
        # An incomplete testbed is removed, also after Ctrl-C.
        if (-not $complete) { Remove-VmTestbed -Name $Name -Confirm:$false }
    }
}
