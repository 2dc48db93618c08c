# A node's processes, seen from this machine.

# The control group that has all processes of a node.
function Get-NodeGroup {
    param($Node)
    Join-Path @(Get-TestbedGroup $Node.Testbed)[0] (Split-Path $Node.Folder -Leaf)
}

# Every process of a node: its id here, and its command line.
function Get-NodeProcess {
    param($Node)
    $all = @(Read-NodeProcess $Node)
    $daemons = @($all | Where-Object Line -Match $script:roles.daemon | ForEach-Object Id)
    # Until it runs a program of its own, a child of the daemon has the daemon's command line.
    $all | Where-Object { $_.Parent -notin $daemons -or $_.Line -notmatch $script:roles.daemon }
}

function Read-NodeProcess {
    param($Node)
    foreach ($file in [IO.Directory]::EnumerateFiles((Get-NodeGroup $Node), 'cgroup.procs', 'AllDirectories')) {
        foreach ($id in Read-ProcFile $file | Where-Object { $_ }) {
            $line = (Read-ProcFile "/proc/$id/cmdline") -replace "`0", ' '
            # A zombie has no command line.
            if (-not $line) { continue }
            $parent = "$((Read-ProcFile "/proc/$id/status") -match '^PPid:' -replace '\D')"
            [pscustomobject]@{ Id = [int]$id; Line = "$line".Trim(); Parent = [int]"0$parent" }
        }
    }
}

# The lines of a file that may be gone.
function Read-ProcFile {
    param([string] $Path)
    try { [IO.File]::ReadAllLines($Path) } catch [IO.IOException], [UnauthorizedAccessException] { return }
}

# The command lines of the processes that faults are about.
$script:roles = @{
    daemon  = '^/usr/local/bin/vmproxy serve'
    gateway = '^\S*vmgateway'
    guest   = 'irislog serve'
    session = '^sshd(-session)?: root'
    sync    = '^\S*rsync'
}

# Kills a node's processes in a role at once. Returns how many there were.
function Stop-NodeProcess {
    param($Node, [string] $Role)
    $found = @(Get-NodeProcess $Node | Where-Object Line -Match $script:roles[$Role])
    foreach ($process in $found) { & kill -KILL $process.Id 2>$null }
    $found.Count
}

# The memory and the descriptors of a node's daemon.
function Measure-NodeDaemon {
    param($Node)
    $daemon = Get-NodeProcess $Node | Where-Object Line -Match $script:roles.daemon | Select-Object -First 1
    if (-not $daemon) { return }
    $resident = (Read-ProcFile "/proc/$($daemon.Id)/status") -match '^VmRSS:' -replace '\D'
    [pscustomobject]@{
        Megabytes   = [int]([long]"$resident" / 1024)
        Descriptors = @([IO.Directory]::GetFileSystemEntries("/proc/$($daemon.Id)/fd")).Count
    }
}
