# Shell commands on the hosts of a testbed.

# Runs a script as root on each host, in / and the C locale, and returns its lines. The first command that fails throws.
function Invoke-Host {
    param(
        [Parameter(Mandatory, Position = 0)] [pscustomobject[]] $Node,
        [Parameter(Mandatory, Position = 1)] [string] $Command,
        # Variables to export, in place of the locale.
        [string] $Environment = 'LC_ALL=C'
    )
    Invoke-VmTestbedCommand $Node "set -e; cd /; export $Environment; $Command"
}
