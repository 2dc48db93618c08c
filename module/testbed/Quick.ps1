# What VM_TESTBED_QUICK turns on, besides keeping a testbed's files in memory. The project's tests set it to save time.
# Benchmarks do not, because it shortens pauses.

# Creates a network namespace that has a small TCP table of its own, as its guests will (Linux 6.1). Otherwise each list of
# its sockets walks this machine's whole table.
function New-SmallNamespace {
    param([string] $Name, [string] $Parent)
    $shrink = 'file=/proc/sys/net/ipv4/tcp_child_ehash_entries; [ ! -w $file ] || echo 2048 >$file'
    $create = "$shrink; ip netns add $Name && exec nsenter --net=/run/netns/$Name sh -c '$shrink'"
    Invoke-Tool nsenter "--net=/run/netns/$Parent" sh -c $create
}

# The options of ssh with which the commands of one user on a host share a connection.
function Get-SharedSshOption {
    param([pscustomobject] $Node)
    if (-not $Node.PSObject.Properties['Folder']) { return }
    '-o', 'ControlMaster=auto', '-o', 'ControlPersist=60', '-o', "ControlPath=$($Node.Folder).ssh-%r-%p"
}

# A shared connection would not notice that its host has lost power.
function Close-SharedSsh {
    param([string] $Testbed, [string] $Node)
    $folder = Get-TestbedFolder $Testbed
    if (-not [IO.Directory]::Exists($folder)) { return }
    foreach ($socket in [IO.Directory]::GetFiles($folder, "$Node.ssh-*")) {
        & ssh -F /dev/null -S $socket -O exit host 2>$null
        [IO.File]::Delete($socket)
    }
}
