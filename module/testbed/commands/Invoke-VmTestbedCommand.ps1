<#
.SYNOPSIS
    Runs a shell command as root on testbed hosts, and returns the lines of its standard output and error.
.EXAMPLE
    $hosts | Invoke-VmTestbedCommand -Command 'mkdir -p /etc/shop && touch /etc/shop/staging'

    Writes a file on every host. This machine's /etc does not change.
#>
function Invoke-VmTestbedCommand {
    [CmdletBinding()]
    [OutputType([string])]
    param(
        # Hosts from New-VmTestbed or Use-VmTestbed.
        [Parameter(Mandatory, Position = 0, ValueFromPipeline)]
        [ValidateScript({ $_.PSObject.Properties['KeyFile'] }, ErrorMessage = 'Pass hosts from New-VmTestbed or Use-VmTestbed.')]
        [pscustomobject[]] $Node,

        # A command line for the host's shell.
        [Parameter(Mandatory, Position = 1)]
        [string] $Command,

        # Ignores the exit code. Otherwise any code but 0 is a terminating error.
        [switch] $AllowFailure
    )
    process {
        foreach ($at in $Node) {
            $options = "UserKnownHostsFile=$($at.KnownHostsPath)", 'StrictHostKeyChecking=yes', 'BatchMode=yes', 'LogLevel=ERROR',
                'IdentitiesOnly=yes' | ForEach-Object { '-o', $_ }
            if ($at.PSObject.Properties['SshPort']) { $options += '-p', $at.SshPort }
            if ($env:VM_TESTBED_QUICK) { $options += Get-SharedSshOption $at }
            # The user's own configuration, such as a jump host for all names, does not apply to a testbed.
            $ssh = (Find-Program ssh) ?? 'ssh'
            $output = & $ssh -n -F /dev/null -i $at.KeyFile @options '--' "$($at.UserName)@$($at.Address)" $Command 2>&1
            if ($LASTEXITCODE -ne 0 -and -not $AllowFailure) {
                throw (New-TestbedError CommandFailed InvalidResult $at.Name (
                        "'$Command' on $($at.Name) exited with status ${LASTEXITCODE}: $($output -join ' ')"))
            }
            $output | ForEach-Object { "$_" }
        }
    }
}
