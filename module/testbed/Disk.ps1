# Disks of a node's own. They are in memory, so that a test can fill one without filling this machine's.

# A node's data folder, and the image that it has if its disk is ext4.
function Get-TestbedDisk {
    param([string] $Testbed, [string] $Node)
    $folder = Join-Path (Get-TestbedFolder $Testbed) $Node
    [pscustomobject]@{ Folder = "$folder/var/lib/vmproxy"; Image = "$folder/disk/image" }
}

# Makes the disk of a node's data folder, before the node starts for the first time. A power cut takes nothing from tmpfs, and
# from ext4 what was not flushed.
function New-TestbedDisk {
    param([string] $Testbed, [string] $Node, [int] $Megabytes, [string] $FileSystem = 'tmpfs')
    $disk = Get-TestbedDisk $Testbed $Node
    $memory = $FileSystem -eq 'ext4' ? (Split-Path $disk.Image) : $disk.Folder
    $null = New-Item -ItemType Directory -Path $memory -Force
    Invoke-Tool mount -t tmpfs -o "size=${Megabytes}m,mode=755" tmpfs $memory
    if ($FileSystem -ne 'ext4') { return }
    $null = Invoke-Tool mkfs.ext4 -q -b 4096 -m 0 -E 'lazy_itable_init=1,lazy_journal_init=1' $disk.Image "${Megabytes}m"
    Mount-TestbedDisk -Testbed $Testbed -Node $Node
    Invoke-Tool rmdir "$($disk.Folder)/lost+found"
    Invoke-Tool sync $disk.Folder
}

# Mounts a node's image, if it has one that is not mounted. After a power cut, this replays the journal.
function Mount-TestbedDisk {
    param([string] $Testbed, [string] $Node)
    $disk = Get-TestbedDisk $Testbed $Node
    if (-not (Test-Path $disk.Image) -or (Test-Path $disk.Folder)) { return }
    # mount would reuse the old loop device, and with it the file system that was shut down.
    Wait-Until { -not (Invoke-Tool losetup --associated $disk.Image) } -TimeoutSeconds 60 -Because (
        "no process of this machine has a file open in $($disk.Folder)")
    # The kernel frees a loop device of mount's with its last user, so no kill can leave one without a mount.
    # The last two options stop ext4 from flushing for a program that does not: at a rename, and every five seconds.
    $options = 'X-mount.mkdir,loop,noinit_itable,noauto_da_alloc,commit=300'
    try { Invoke-Tool mount -t ext4 -o $options $disk.Image $disk.Folder }
    catch {
        # The folder stands for a mounted disk.
        Remove-Item $disk.Folder -ErrorAction Ignore
        throw (New-TestbedError LoopDeviceUnavailable ResourceUnavailable $Testbed (
                "-DiskFileSystem ext4 needs a loop device, and none could be mounted. Run 'modprobe loop', or use a virtual " +
                "machine or a privileged container with this machine's /dev. $_"))
    }
}

# Discards what a node has not flushed to its image, if it has one, and unmounts that.
function Stop-TestbedDisk {
    param([string] $Testbed, [string] $Node)
    $disk = Get-TestbedDisk $Testbed $Node
    if (-not (Test-Path $disk.Image)) { return }
    Invoke-Tool sh (Join-Path $PSScriptRoot 'shut-down-disk.sh') $disk.Folder $disk.Image
    Invoke-Tool umount --lazy $disk.Folder
    # Every mount namespace that was made since has a copy of the mount. Removing the mount point detaches them all.
    Invoke-Tool rmdir $disk.Folder
}

# Removes the disks of all nodes of a testbed.
function Remove-TestbedDisk {
    param([string] $Testbed)
    $folder = Get-TestbedFolder $Testbed
    $mounts = Get-Content -Path /proc/self/mounts | ForEach-Object { ($_ -split ' ')[1] }
    # Lazily, because a loop device keeps its image busy.
    foreach ($path in @($mounts -clike "$folder/*") + @($mounts -ceq $folder)) { Invoke-Tool umount --lazy $path }
}
