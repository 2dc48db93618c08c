# The cases of Test-VmCutover. A test is a hashtable with the application, its hosts and the history of acknowledged writes.

# Each phase, and the hooks that run in it.
$script:hookPhases = [ordered]@{
    check = 'check'; precopy = 'migrate', 'reverse'; pause = 'pause'; deactivate = 'deactivate'; final = 'migrate', 'reverse'
    verify = 'verify'; activate = 'activate'; resume = 'resume'; cleanup = 'cleanup'
}

# Copies a release to a folder, with its hooks wrapped in hook-fault.sh, and returns its manifest.
function Copy-WrappedRelease {
    param([string] $Path, [string] $Destination)
    $null = Invoke-Tool cp --archive --no-target-directory '--' $Path $Destination
    $file = Join-Path $Destination release.json
    if (-not (Test-Path -LiteralPath $file)) {
        throw (New-TestbedError ReleaseMissing ObjectNotFound $Path "'$Path' has no release.json. Run New-AppRelease first.")
    }
    $manifest = Get-Content -LiteralPath $file -Raw | ConvertFrom-Json -AsHashtable
    $wrapper = '/bin/sh', '-c', (Get-Content -LiteralPath (Join-Path $PSScriptRoot hook-fault.sh) -Raw), 'hook-fault'
    $hooks = $manifest['hooks'] ??= @{}
    foreach ($name in $script:hookPhases.Values | ForEach-Object { $_ } | Select-Object -Unique) {
        if ($hooks[$name]) { $hooks[$name] = $wrapper + $hooks[$name] }
    }
    if ($manifest['strategy'] -eq 'cutover') { ($manifest['migration'] ??= @{})['start'] = 'manual' }
    $manifest | ConvertTo-Json -Depth 20 | Set-Content -LiteralPath $file
    Remove-Item -LiteralPath "$file.sig" -ErrorAction Ignore
    $manifest
}

# Whether a switch between two releases runs a hook in a phase.
function Test-HookPhase {
    param([hashtable] $Test, [string] $Phase, [hashtable] $From, [hashtable] $To)
    $isForward = $To -eq $Test.Newer
    if (-not $isForward -and -not $Test.Newer.hooks['reverse']) { return $false }
    $owner = switch ($Phase) { deactivate { $From } activate { $To } default { $Test.Newer } }
    [bool]$owner.hooks[@($script:hookPhases[$Phase])[$isForward ? 0 : -1]]
}

# Returns the switches of a test in order. Way is 0 for forward and 1 for back. One without a Fault only changes the version.
function Get-CutoverCase {
    param([string[]] $Phase, [scriptblock] $HasHook, [Nullable[int]] $Seed)
    $faults = 'KilledHalfway', 'KilledAtEnd', 'Repeated'
    # The first cases also measure how long each hook takes.
    $cases = @(0, 1 | ForEach-Object { @{ Phase = 'final'; Fault = 'None'; Way = $_ } })
    $turn = $Seed
    foreach ($name in $Phase.Where({ (& $HasHook $_ 0) -or (& $HasHook $_ 1) })) {
        foreach ($index in ($null -eq $Seed ? 0..5 : ($turn++) % 6)) {
            $cases += @{ Phase = $name; Fault = $faults[$index -shr 1]; Way = $index % 2 }
        }
    }
    $next = 0
    foreach ($case in $cases) {
        if ($case.Way -ne $next) { @{ Phase = $null; Fault = $null; Way = $next } }
        (& $HasHook $case.Phase $case.Way) ? $case : @{ Phase = $null; Fault = $null; Way = $case.Way }
        $next = 1 - $case.Way
    }
}

# Returns why the switch failed, or nothing once the version has the clients.
function Invoke-TestSwitch {
    param([hashtable] $Test, [hashtable] $To, [switch] $AcceptDataLoss)
    $target = @{ Application = $To.application; Node = $Test.Hosts.Name }
    try {
        $null = VersionManager\Switch-AppVersion @target -Version $To.version -MaxPause $Test.MaxPause -Force `
            -AcceptDataLoss:$AcceptDataLoss -WarningAction Ignore -InformationAction Ignore -ErrorAction Stop
    }
    catch { "$_" }
}

# Runs an action under a writing client. Returns how many writes were acknowledged, and the problems.
function Invoke-UnderWriter {
    param([hashtable] $Test, [scriptblock] $Action)
    $addresses = @($Test.Hosts | ForEach-Object Address)
    $first = $Test.Next
    # Every sixth request changes a write from halfway back, which a copy may have. Most writes stay: a deletion hides a loss.
    $describe = {
        param([int] $Number, [string[]] $Kinds)
        if ($Number % 6 -or -not $Kinds) { return 'Write', 0 }
        $Kinds[$Number / 6 % $Kinds.Count], ($Number / 2 - 2)
    }
    $request = {
        param([string] $Address, [int] $Number, [hashtable] $Plan)
        $kind, $earlier = & ([scriptblock]::Create($Plan.Describe)) $Number $Plan.Kinds
        $values = @(@{ Write = $Number; Delete = $earlier; Update = $earlier, $Number }[$kind] |
                ForEach-Object { $Plan.First + $_ * $Plan.Addresses.Count + $Plan.Addresses.IndexOf($Address) })
        & ([scriptblock]::Create($Plan[$kind])) $Address @values
    }
    $kinds = @('Update', 'Delete' | Where-Object { $Test[$_] })
    $arguments = , @{
        Describe = "$describe"; Kinds = $kinds; First = $first; Addresses = $addresses
        Write = "$($Test.Write)"; Update = "$($Test.Update)"; Delete = "$($Test.Delete)"
    }
    $clients = @(Invoke-VmTestClient $Test.Hosts $request -During $Action -ArgumentList $arguments -TimeoutSeconds 300)
    $problems = foreach ($index in 0..($clients.Count - 1)) {
        $client = $clients[$index]
        $sent = $client.Succeeded + $client.Failed
        $Test.Next = [math]::Max($Test.Next, $first + ($sent + 1) * $addresses.Count)
        $acknowledged = [Collections.Generic.HashSet[int]]::new([int[]]$client.Acknowledged)
        foreach ($number in 1..$sent) {
            $kind, $earlier = & $describe $number $kinds
            $new, $old = $number, $earlier | ForEach-Object { $first + $_ * $addresses.Count + $index }
            # The outcome is unknown if a change, or the write before it, has failed.
            if ($kind -ne 'Write' -and -not $Test.Acknowledged[$index].Remove($old)) { continue }
            if (-not $acknowledged.Contains($number)) { continue }
            if ($kind -ne 'Write') { $null = $Test.Removed[$index].Add($old) }
            if ($kind -ne 'Delete') { $null = $Test.Acknowledged[$index].Add($new) }
        }
        if ($client.Acknowledged[-1] -ne $sent) { "The last write failed: $($client.Errors[-1])" }
        Compare-History -Test $Test -Index $index
    }
    @{ Writes = ($clients.Succeeded | Measure-Object -Sum).Sum; Problems = @($problems) }
}

# Names the writes that a host has lost, stored twice or brought back. Each is named once.
function Compare-History {
    param([hashtable] $Test, [int] $Index)
    $machine = $Test.Hosts[$Index]
    $stored = [Collections.Generic.HashSet[long]]::new()
    $twice = @(& $Test.Read $machine.Address | Where-Object { "$_".Trim() } | Where-Object { -not $stored.Add($_) } |
            Where-Object { $Test.Duplicates.Add("$Index $_") })
    $lost = @($Test.Acknowledged[$Index].Where({ -not $stored.Contains($_) }))
    $Test.Acknowledged[$Index].IntersectWith($stored)
    $back = @($stored.Where({ $Test.Removed[$Index].Remove($_) }))
    if ($back) { "$($machine.Name) still has $($back.Count) numbers that were updated or deleted, such as $($back[0])." }
    if ($lost) { "$($machine.Name) has lost $($lost.Count) acknowledged writes, such as $($lost[0])." }
    if ($twice) { "$($machine.Name) has stored $($twice.Count) writes twice, such as $($twice[0])." }
}

# Aborts switches after their final copy, without a client, and returns what that has changed in the source.
function Invoke-RepeatedAbort {
    param([hashtable] $Test, [hashtable] $Victim, [hashtable] $To)
    $read = { "$($Test.Hosts | ForEach-Object { & $Test.Read $_.Address | Sort-Object })" }
    $before = & $read
    foreach ($count in 1..$Test.Aborts) {
        $fault = "$($Test.Cases)-$count final KilledAtEnd"
        $null = VersionManager\Set-AppSetting @Victim -Name CUTOVER_TEST_FAULT -Value $fault -WarningAction Ignore
        $failure = Invoke-TestSwitch $Test $To
        if ("$failure" -notmatch 'status 137') { return "Switch $count of a series did not end with its killed copy. $failure" }
    }
    if ((& $read) -ne $before) { "$($Test.Aborts) aborted switches have changed the source." }
}

# Switches with a fault on one host, and again if that aborts the switch. The history is checked after each attempt.
function Invoke-CutoverCase {
    param([hashtable] $Test, [string] $Phase, [string] $Fault, [hashtable] $From, [hashtable] $To)
    $id = $Test.Cases++
    $victim = @{ Application = $To.application; Node = $Test.Hosts[$id % $Test.Hosts.Count].Name; ErrorAction = 'Stop' }
    $problems = @(if ($Test.Aborts -and "$Phase $Fault" -eq 'final KilledAtEnd') { Invoke-RepeatedAbort $Test $victim $To })
    $null = VersionManager\Set-AppSetting @victim -Name CUTOVER_TEST_FAULT -Value "$id $Phase $Fault" -WarningAction Ignore
    $attempt = @{ Failure = $null; HasRun = $Fault -eq 'None' }
    $owner = switch ($Phase) { deactivate { $From } activate { $To } default { $Test.Newer } }
    $rounds = @(Invoke-UnderWriter $Test {
            $attempt.Failure = Invoke-TestSwitch $Test $To
            # The last hooks may run after the command has returned.
            $wait = "for i in `$(seq 300); do [ -d /tmp/cutover-test/$id ] && echo yes && break; sleep 0.1; done"
            $attempt.HasRun = $attempt.HasRun -or
                (VersionManager\Invoke-VmGuest @victim -Version $owner.version -Command /bin/sh, -c, $wait -WarningAction Ignore)
        })
    $failure = $attempt.Failure
    $mayFail = $Fault -like 'Killed*' -and $attempt.HasRun
    if (-not $attempt.HasRun) { $problems += "The hook did not run in phase $Phase." }
    if ($failure) {
        if (-not $mayFail) { $problems += "The switch failed: $failure" }
        $rounds += Invoke-UnderWriter $Test { $attempt.Failure = Invoke-TestSwitch $Test $To }
        if ($attempt.Failure) { $problems += "The next switch failed: $($attempt.Failure)" }
    }
    $Test.IsStuck = [bool]$attempt.Failure
    [pscustomobject]@{
        Phase    = $Phase
        Fault    = $Fault
        To       = [version]$To.version
        Switches = $rounds.Count
        Writes   = [int]($rounds.Writes | Measure-Object -Sum).Sum
        Problems = [string[]]($problems + @($rounds | ForEach-Object { $_.Problems }))
    }
}

# Goes to a version without a fault. Without a reverse hook, the writes to the newer version are given up.
function Reset-CutoverCase {
    param([hashtable] $Test, [hashtable] $To)
    $isLossy = $To -ne $Test.Newer -and -not $Test.Newer.hooks['reverse']
    if ($failure = Invoke-TestSwitch $Test $To -AcceptDataLoss:$isLossy) {
        throw (New-TestbedError SwitchFailed InvalidResult $To.application "The switch to $($To.version) failed: $failure")
    }
    if ($isLossy) { 0..($Test.Hosts.Count - 1) | ForEach-Object { $null = Compare-History -Test $Test -Index $_ } }
}
