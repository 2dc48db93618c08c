<#
.SYNOPSIS
    Removes testbeds completely: processes, guests, namespaces, links, control groups, disks and files.
.DESCRIPTION
    Finds what to remove by the testbed's name, so it also cleans up after a crash. If there is no such testbed, it does nothing.
    Needs root.
.EXAMPLE
    Remove-VmTestbed trial -LogPath ./logs

    Copies the logs to ./logs/trial, and removes the testbed.
#>
function Remove-VmTestbed {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        # The testbeds' names. Output of Get-VmTestbed or New-VmTestbed can be piped.
        [Parameter(Mandatory, Position = 0, ValueFromPipeline, ValueFromPipelineByPropertyName)]
        [Alias('Name')]
        [string[]] $Testbed,

        # A folder for the logs of the hosts, daemons and guests. Each testbed gets a subfolder.
        [string] $LogPath,

        # How long the hosts' processes may take to exit.
        [ValidateRange(1, 600)]
        [int] $TimeoutSeconds = 30
    )
    process {
        foreach ($name in $Testbed) {
            Assert-TestbedName $name
            $plan = 'end its processes, remove its namespaces, links, control groups and files'
            if (-not $PSCmdlet.ShouldProcess("testbed $name", $plan)) { continue }
            $folder = Get-TestbedFolder $name
            if ((Test-Path $folder) -or (Get-TestbedNamespace $name)) { Assert-TestbedRoot }

            Close-SharedSsh -Testbed $name -Node '*'
            # All processes of the nodes are in the testbed's control groups.
            $deadline = (Get-Date).AddSeconds($TimeoutSeconds)
            Stop-TestbedProcess -Groups @(Get-TestbedGroup $name) -Name "testbed '$name'" -Deadline $deadline
            if ($LogPath) {
                try { Save-TestbedLog -Name $name -Destination $PSCmdlet.GetUnresolvedProviderPathFromPSPath($LogPath) }
                catch { Write-Warning "The logs of the testbed '$name' were not saved in '$LogPath': $_" }
            }
            foreach ($file in Get-ChildItem $folder -Filter '*.link' -ErrorAction Ignore) {
                Stop-TestbedLink -Testbed $name -Node $file.BaseName
            }
            foreach ($link in Invoke-Tool ip -o link show type veth) {
                if ($link -match '^\d+: (?<name>vmt\d+)@.*\\\s+alias (?<alias>\S+)' -and $Matches.alias -ceq "vm-testbed-$name") {
                    $null = & ip link delete $Matches.name 2>&1
                }
            }
            foreach ($namespace in Get-TestbedNamespace $name) { Invoke-Tool ip netns delete $namespace }
            foreach ($group in Get-TestbedGroup $name) { $null = Invoke-Tool find $group -depth -type d -delete }
            Remove-TestbedDisk $name
            if (Test-Path $folder) { Invoke-Tool rm -rf --one-file-system $folder }
        }
    }
}
