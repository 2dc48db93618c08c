<#
.SYNOPSIS
    Kills and repeats each cutover hook of two releases under a writing client, and checks that every write is kept once.
.DESCRIPTION
    Publishes copies of the releases to testbed hosts, and switches between them: first without a fault, then with each fault in
    each phase that has a hook, in both directions. A hook is killed halfway, killed when it has done its work, or run twice. A
    switch that a kill has aborted must succeed the next time. After every attempt the hosts must accept writes, and have each
    acknowledged write exactly once. A series of aborted switches must leave the source unchanged.

    The hosts must be connected and have a daemon without allowed signers. The guests need /bin/sh, mkdir, seq and sleep.
.EXAMPLE
    $write = { param($address, $number) redis-cli -e -h $address RPUSH written $number }
    $read = { param($address) redis-cli -e -h $address LRANGE written 0 -1 }
    Test-VmCutover $hosts ./cache-1.0 ./cache-2.0 -Write $write -Read $read | Where-Object Problems | Should -BeNullOrEmpty

    Asserts that the hooks of two Redis releases pass every case.
.OUTPUTS
    One object per case: Phase, Fault, To, Switches (2 if the fault aborted the first), Writes (acknowledged) and Problems.
#>
function Test-VmCutover {
    [CmdletBinding()]
    [OutputType([pscustomobject])]
    param(
        # Hosts from New-VmTestbed or Use-VmTestbed. They take turns in getting the fault.
        [Parameter(Mandatory, Position = 0)]
        [ValidateScript({ $_.PSObject.Properties['KeyFile'] }, ErrorMessage = 'Pass hosts from New-VmTestbed or Use-VmTestbed.')]
        [pscustomobject[]] $Node,

        # The folder of the older release.
        [Parameter(Mandatory, Position = 1)]
        [string] $From,

        # The folder of the newer release, whose strategy is cutover.
        [Parameter(Mandatory, Position = 2)]
        [string] $To,

        # Stores one number, as a request of Invoke-VmTestClient does. Its arguments are a host's address and the number.
        [Parameter(Mandatory)]
        [scriptblock] $Write,

        # Outputs the stored numbers in any order, including repeated ones. Its argument is a host's address.
        [Parameter(Mandatory)]
        [scriptblock] $Read,

        # Runs for each host's address once the older version serves, for example to create a table.
        [scriptblock] $Initialize,

        # The phases to test. The default is all.
        [ValidateSet('check', 'precopy', 'pause', 'deactivate', 'final', 'verify', 'activate', 'resume', 'cleanup')]
        [string[]] $Phase = @($script:hookPhases.Keys),

        # The pause limit, as for Switch-AppVersion. It must allow for a hook that runs twice.
        [string] $MaxPause = '1m',

        # Replaces a stored number. Its arguments are a host's address, the stored number and the new one.
        [scriptblock] $Update,

        # Deletes a stored number. Its arguments are a host's address and the number.
        [scriptblock] $Delete,

        # How many switches in a row are aborted after their final copy, in each direction.
        [ValidateRange(0, 1000)]
        [int] $Aborts = 25,

        # Gives each phase one fault in one direction, instead of all six. Any six seeds in a row cover all of them.
        [ValidateRange('NonNegative')]
        [int] $Seed
    )
    if (-not $Update -and -not $Delete) { Write-Warning 'Without -Update and -Delete, a hook that only adds data passes.' }
    $folder = [IO.Directory]::CreateTempSubdirectory('cutover-test-').FullName
    $test = @{
        Hosts = $Node; Write = $Write; Read = $Read; MaxPause = $MaxPause; Next = [long]0; Cases = 0; IsStuck = $false
        Acknowledged = @($Node | ForEach-Object { , [Collections.Generic.HashSet[long]]::new() })
        Removed = @($Node | ForEach-Object { , [Collections.Generic.HashSet[long]]::new() })
        Update = $Update; Delete = $Delete; Aborts = $Aborts
        Duplicates = [Collections.Generic.HashSet[string]]::new()
    }
    try {
        $older = Copy-WrappedRelease $PSCmdlet.GetUnresolvedProviderPathFromPSPath($From) "$folder/older"
        $newer = $test.Newer = Copy-WrappedRelease $PSCmdlet.GetUnresolvedProviderPathFromPSPath($To) "$folder/newer"
        if ($newer['strategy'] -ne 'cutover' -or $newer.application -ne $older.application -or
            [version]$newer.version -le $older.version) {
            throw (New-TestbedError NotACutover InvalidArgument $To (
                    "'$To' must be a later version of $($older.application) than $($older.version), with the strategy cutover."))
        }
        foreach ($name in 'older', 'newer') {
            $null = VersionManager\Publish-AppVersion -Path "$folder/$name" -Node $Node.Name -ErrorAction Stop |
                VersionManager\Wait-AppUpgrade -WarningAction Ignore -InformationAction Ignore -ErrorAction Stop
            if ($name -eq 'older' -and $Initialize) { $null = $Node | ForEach-Object { & $Initialize $_.Address } }
        }
    }
    finally { Remove-Item -LiteralPath $folder -Recurse -Force }

    $ways = @{ From = $older; To = $newer }, @{ From = $newer; To = $older }
    $plan = @{ HasHook = { param([string] $Name, [int] $Way) $at = $ways[$Way]; Test-HookPhase $test $Name @at } }
    if ($PSBoundParameters.ContainsKey('Seed')) { $plan.Seed = $Seed }
    foreach ($case in Get-CutoverCase -Phase $Phase @plan) {
        $way = $ways[$case.Way]
        if ($case.Fault) { Invoke-CutoverCase -Test $test -Phase $case.Phase -Fault $case.Fault @way }
        else { Reset-CutoverCase -Test $test -To $way.To }
        if ($test.IsStuck) { return }
    }
}
