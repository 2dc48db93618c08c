<#
.SYNOPSIS
    Starts a testbed, runs a script with its hosts, and always removes the testbed.
.DESCRIPTION
    The testbed is removed and its nodes are disconnected when the script returns or fails, and after Ctrl-C. If the process is
    killed, the next Use-VmTestbed on this machine removes what it left. The script's output and errors are passed on. Needs root.
.EXAMPLE
    Use-VmTestbed -Nodes 2 -LogPath ./logs {
        param($hosts)
        $hosts | Connect-VmNode | Install-VmNode
    }

    Installs the daemon on two hosts, and keeps only the logs.
.EXAMPLE
    Use-VmTestbed -Option @{ DelayMilliseconds = 25 } { param($hosts) $hosts | Invoke-VmTestbedCommand -Command hostname }

    Runs a command on three hosts with slow links.
#>
function Use-VmTestbed {
    [CmdletBinding()]
    param(
        # Gets one argument: the array of hosts, as New-VmTestbed returns them.
        [Parameter(Mandatory, Position = 0)]
        [scriptblock] $ScriptBlock,

        # The testbed's name. The default is unique, so that runs can share a machine.
        [string] $Name = "run-$([guid]::NewGuid().ToString('N').Substring(0, 8))",

        # The number of hosts.
        [ValidateRange(1, 32)]
        [int] $Nodes = 3,

        # A folder for the logs of the hosts, daemons and guests. They are copied to a subfolder with the testbed's name.
        [string] $LogPath,

        # Further parameters of New-VmTestbed, such as DelayMilliseconds or Topology.
        [ValidateNotNull()]
        [hashtable] $Option = @{}
    )
    # The script may change the location.
    if ($LogPath) { $LogPath = $PSCmdlet.GetUnresolvedProviderPathFromPSPath($LogPath) }
    # Outside the try: a testbed that already has the name belongs to someone else.
    $hosts = @(New-VmTestbed -Name $Name -Nodes $Nodes -Temporary @Option)
    if (-not $hosts) { return }
    try { & $ScriptBlock $hosts }
    finally {
        try {
            if (Get-Module VersionManager -All) { VersionManager\Disconnect-VmNode $hosts.Name -ErrorAction Ignore }
        }
        finally { Remove-VmTestbed $Name -LogPath $LogPath -Confirm:$false -WhatIf:$false }
    }
}
