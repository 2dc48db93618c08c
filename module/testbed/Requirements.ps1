# What a testbed needs from this machine.

function Assert-TestbedRoot {
    if (-not $IsLinux) { throw (New-TestbedError UnsupportedSystem NotImplemented '' 'A testbed needs Linux.') }
    if (-not [Environment]::IsPrivilegedProcess) {
        throw (New-TestbedError RootRequired PermissionDenied ([Environment]::UserName) (
                'A testbed needs root, to make namespaces, mounts and control groups. Start PowerShell with sudo.'))
    }
}

# Looks for a program in folders, by default those of PATH. Get-Command would search all modules for a missing one.
function Test-Program {
    param([string] $Name, [string[]] $Folder = ($env:PATH -split ':'))
    [bool]($Folder | Where-Object { [IO.File]::Exists("$_/$Name") })
}

# Fails if a program that the hosts need is missing. The daemon's programs cause only a warning: hosts start without them.
function Assert-TestbedTool {
    param([switch] $Compiler, [switch] $Ext4, [switch] $Systemd)
    $own = [ordered]@{
        ip = 'iproute2'; ssh = 'openssh-client'; 'ssh-keygen' = 'openssh-client'; find = 'findutils'; hostname = 'hostname'
        mount = 'mount'; nsenter = 'util-linux'; setsid = 'util-linux'; unshare = 'util-linux'
    }
    if ($Compiler) { $own[(Get-LinkCompiler)] = 'gcc libc6-dev'; $own['kill'] = 'procps' }
    if ($Ext4) { $own['mkfs.ext4'] = 'e2fsprogs'; $own['losetup'] = 'mount'; $own['perl'] = 'perl-base' }
    $missing = [ordered]@{}
    foreach ($name in $own.Keys) { if (-not (Test-Program $name)) { $missing[$name] = $own[$name] } }
    if (-not (Test-Program sshd -Folder /usr/sbin)) { $missing['sshd'] = 'openssh-server' }
    if ($Systemd -and -not (Test-Program systemd -Folder /lib/systemd)) { $missing['systemd'] = 'systemd' }
    $canStart = $missing.Count -eq 0

    # A host has its own, empty /usr/local/bin.
    $onHosts = '/usr/local/sbin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'
    $daemon = [ordered]@{ runc = 'runc'; nft = 'nftables'; rsync = 'rsync' }
    foreach ($name in $daemon.Keys) { if (-not (Test-Program $name -Folder $onHosts)) { $missing[$name] = $daemon[$name] } }
    if ($missing.Count -eq 0) { return }

    $programs = $missing.Keys -join ', '
    $remedy = "On Debian or Ubuntu, run on this machine: apt-get install $(($missing.Values | Select-Object -Unique) -join ' ')"
    if ($canStart) { return Write-Warning "The daemon will not run on the testbed's hosts without $programs. $remedy" }
    throw (New-TestbedError ToolMissing NotInstalled $programs "A testbed needs programs that were not found: $programs. $remedy")
}
