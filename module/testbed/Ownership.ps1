# Who has a testbed's name, and what killed runs left behind.

# Reserves a name by making its folder, which only one process can do. Returns the folder.
function New-TestbedFolder {
    param([string] $Name)
    $folder = Get-TestbedFolder $Name
    if (-not (Get-TestbedNamespace $Name)) {
        try {
            Invoke-Tool mkdir -m 700 $folder
            return $folder
        }
        catch { if (-not (Test-Path $folder)) { throw } }
    }
    $cause = switch (Get-TestbedState $Name) {
        Running { "There is a testbed '$Name' already." }
        Abandoned { "The testbed '$Name' is left over from a run that was killed." }
        Incomplete { "The testbed '$Name' is still starting, or is left over from a killed run or a reboot." }
    }
    throw (New-TestbedError TestbedExists ResourceExists $Name (
            "$cause Choose another -Name, or remove it with Remove-VmTestbed $Name (in a checkout, scripts/Remove-Testbed.ps1)."))
}

# The start time of a process, which tells it from a later one with the same id. Nothing if it has exited.
function Get-ProcessStart {
    param([int] $Id)
    try { $stat = [IO.File]::ReadAllText("/proc/$Id/stat") }
    catch [IO.IOException] { return }
    $fields = -split $stat.Substring($stat.LastIndexOf(')') + 1)
    if ($fields[0] -ne 'Z') { $fields[19] }
}

function Get-ProcessNamespace {
    [IO.FileInfo]::new('/proc/self/ns/pid').LinkTarget
}

# Records this process as the owner of a temporary testbed.
function Set-TestbedOwner {
    param([string] $Name)
    $file = Join-Path (Get-TestbedFolder $Name) owner
    [IO.File]::WriteAllText("$file.partial", "$(Get-ProcessNamespace) $PID $(Get-ProcessStart $PID)")
    [IO.File]::Move("$file.partial", $file)
}

function Get-TestbedState {
    param([string] $Name)
    $folder = Get-TestbedFolder $Name
    $owner = "$(Get-Content (Join-Path $folder owner) -ErrorAction Ignore)"
    # A process id from another container says nothing about its process.
    if ($owner -match '^(?<namespace>\S+) (?<id>\d{1,9}) (?<start>\d+)$' -and $Matches.namespace -eq (Get-ProcessNamespace) -and
        $Matches.start -ne (Get-ProcessStart $Matches.id)) {
        return 'Abandoned'
    }
    (Test-Path (Join-Path $folder known_hosts)) -and (Test-Path "/run/netns/vmt-$Name-switch") ? 'Running' : 'Incomplete'
}

function Remove-AbandonedTestbed {
    foreach ($testbed in Get-VmTestbed | Where-Object State -EQ Abandoned) {
        Write-Warning "Removing the testbed '$($testbed.Name)', which a killed run left behind."
        # Another run may be removing it too, and this one does not depend on it.
        try { Remove-VmTestbed -Name $testbed.Name -Confirm:$false }
        catch { Write-Warning "The testbed '$($testbed.Name)' was not removed: $_" }
    }
}
