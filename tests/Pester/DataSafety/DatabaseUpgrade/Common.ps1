# What the scenarios of Invoke-DatabaseUpgrade share. The functions use the caller's $machine, which may be several hosts.

Import-Module (Join-Path $PSScriptRoot '../../VersionManager.Testing')
Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
Import-Module (Get-RepositoryScript 'cutover/VersionManager.Cutover.psm1')
Import-TestedModule
# The command installs and removes the daemon itself.
$env:VM_TESTBED_PROGRAMS = $null
$steps = $PSScriptRoot

function Get-HostFact([psobject] $Machine) { Invoke-HostScript $Machine "$steps/describe-host.sh" @{} }

# The facts that only one of two lists has, marked with <= or =>.
function Compare-HostFact([string[]] $Before, [string[]] $After) {
    Compare-Object $Before $After -CaseSensitive | ForEach-Object { "$($_.SideIndicator) $($_.InputObject)" }
}

# Puts files that are not the server's into its data folder. Returns a command whose output must stay the same.
function Add-ForeignFile([string] $Data) {
    Invoke-Host $machine "cd $Data; mkdir -m 700 lost+found; mkdir old-dumps; echo 1 >old-dumps/a.sql; echo 2 >notes.txt
        echo 3 >secret; chmod 600 secret; chown -R --reference . old-dumps notes.txt"
    "cd $Data; stat -c '%n %U %a' lost+found old-dumps notes.txt secret; cat old-dumps/a.sql notes.txt secret"
}

# The pause limit is high, because other suites share the cores.
function Invoke-Upgrade([string] $To, [hashtable] $With = @{}) {
    $arguments = @{ Node = $machine.Name; To = $To; MaxPause = '1m'; Force = $true }
    $With.Keys | ForEach-Object { $arguments[$_] = $With[$_] }
    Invoke-InSession { param($Arguments) Invoke-DatabaseUpgrade @Arguments } -ArgumentList $arguments
}

# Runs a step while new clients arrive on the first host. None may be turned away, and no acknowledged write may be lost.
# Each writer is a shell command that stores the name $1. The reader prints all stored names.
function Invoke-UnderArrivals([hashtable] $Writers, [string] $Reader, [scriptblock] $Step) {
    $at = @($machine)[0]
    $folder = (New-Item "$($at.Folder)/tmp/arrivals" -ItemType Directory -Force).FullName
    Remove-Item "$folder/*" -Exclude acknowledged
    $Writers.Keys | ForEach-Object { Set-Content "$folder/$_.writer" $Writers[$_] }
    Copy-Item "$steps/arrivals.sh" $folder
    Invoke-Host $at 'cd /tmp/arrivals; touch writing acknowledged errors; setsid --fork flock lock bash arrivals.sh >&- 2>&-'
    function Wait-Write {
        $earlier = @(Get-Content "$folder/acknowledged").Count
        $null = Wait-Until -TimeoutSeconds 180 -Because 'each writer succeeds' {
            $new = @(Get-Content "$folder/acknowledged" | Select-Object -Skip $earlier) -replace '-.*'
            @($new | Sort-Object -Unique).Count -eq $Writers.Count
        }
    }
    try {
        Wait-Write
        & $Step
        Wait-Write
    }
    finally { Invoke-Host $at 'rm /tmp/arrivals/writing; flock /tmp/arrivals/lock true' }
    $stored = [Collections.Generic.HashSet[string]]::new([string[]](Invoke-Host $at $Reader))
    (Get-Content "$folder/acknowledged").Where({ -not $stored.Contains($_) }) | Should -BeNullOrEmpty
    # A pause may reset a connection that is open. A slow client of MySQL gets that error, 104, from its connect.
    $failed = @(Get-Content "$folder/errors") -notmatch '\(104\)' -match
        "refused|No such file|starting up|LOADING|Can't connect|denied|^\S+ 124 "
    # One client can reach an exported server between its bind of the socket and the daemon's taking that back.
    $early = $failed -like 'socket-*starting up' | Select-Object -First 1
    $failed -ne $early | Should -BeNullOrEmpty
}
