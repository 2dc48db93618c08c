<#
.SYNOPSIS
    Lists the testbeds on this machine, including what killed runs left behind.
.DESCRIPTION
    The state is Running, Abandoned (temporary, and its process has exited) or Incomplete (being started or removed, or left over
    from an interruption or a reboot). Needs root.
.EXAMPLE
    (Get-VmTestbed trial).Hosts | Connect-VmNode

    Connects to a testbed that another session started.
.EXAMPLE
    Get-VmTestbed | Where-Object State -EQ Abandoned | Remove-VmTestbed

    Removes the testbeds of killed runs.
.OUTPUTS
    One object per testbed: Name, State, and Hosts as New-VmTestbed returned them.
#>
function Get-VmTestbed {
    [CmdletBinding()]
    [OutputType([pscustomobject])]
    param(
        # The testbed's name. One that matches no testbed returns nothing.
        [Parameter(Position = 0)]
        [SupportsWildcards()]
        [string] $Name = '*'
    )
    Assert-TestbedRoot
    $found = @(
        # Anyone can make a folder in /tmp.
        & find /tmp/ -maxdepth 1 -type d -uid 0 -name 'vm-testbed-*' -printf '%f\n' 2>$null
        Get-ChildItem /run/netns -Name -ErrorAction Ignore
    ) | ForEach-Object { if ($_ -cmatch '^vm-testbed-(?<name>.+)$|^vmt-(?<name>.+)-(n[0-9]+|switch)$') { $Matches.name } }
    foreach ($one in $found | Where-Object { $_ -like $Name -and (Test-TestbedName $_) } | Sort-Object -Unique -CaseSensitive) {
        $state = Get-TestbedState $one
        $record = if ($state -eq 'Running') { Get-Content "$(Get-TestbedFolder $one)/testbed.json" -Raw -ErrorAction Ignore }
        [pscustomobject]@{ Name = $one; State = $state; Hosts = @(if ($record) { $record | ConvertFrom-Json }) }
    }
}
