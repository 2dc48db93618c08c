# Fake nodes whose daemons support cutovers.

# A cutover for a traffic list. The hashtable has the values that differ from a committed one from web 1.0 to 2.0.
function New-FakeCutover {
    param([hashtable] $With = @{})
    $cutover = @{
        id = '00000000000000a1'; application = 'web'; from = '1.0'; to = '2.0'; state = 'Committed'; phase = 'Commit'
        coordinator = '192.0.2.1'; members = @('192.0.2.1'); started = $script:started
        pauseMilliseconds = 120; hookMilliseconds = 80; drainMilliseconds = 15; verification = @()
    }
    foreach ($key in $With.Keys) { $cutover[$key] = $With[$key] }
    $cutover
}

# What a hook has compared. The hashtable has the values that differ from a complete comparison without findings.
function New-FakeVerification {
    param([hashtable] $With = @{})
    $record = @{
        member = '192.0.2.1'; phase = 'follow'; time = $script:started; method = 'rows by checksum'; objects = 42; items = 1000000
        bytes = 1GB; coverage = 1; differences = @(); repaired = @(); notCompared = @()
    }
    foreach ($key in $With.Keys) { $record[$key] = $With[$key] }
    $record
}

# Makes nodes run 1.0 and 2.0 of an application, and commit a cutover on request. Their addresses are 192.0.2.1, 192.0.2.2, ...
function Set-FakeCutover {
    param(
        [Parameter(Mandatory, Position = 0)] [object[]] $Node,
        [string] $Application = 'web',
        [string] $From = '1.0',
        [string] $To = '2.0',
        [switch] $Clustered,
        # Values that differ in the plan, and in the traffic before the request.
        [hashtable] $Plan = @{},
        [hashtable] $Before = @{},
        # The successive responses to GET /v1/traffic after the request; by default, the commit.
        [object[]] $After
    )
    $addresses = @(1..$Node.Count | ForEach-Object { "192.0.2.$_" })
    $versions = '1.0', '2.0' | ForEach-Object { @{ application = $Application; version = $_; isDefault = $_ -eq $From } }
    Set-FakeAnswer $Node 'GET /v1/versions' (New-FakeList versions $versions)
    foreach ($index in 0..($Node.Count - 1)) {
        $each = $Node[$index]
        $members = @($Clustered ? $addresses : $addresses[$index])
        Set-FakeAnswer $each 'GET /v1/node' (New-FakeNodeInfo $addresses[$index])

        $move = @{ from = $From; to = $To; members = $members }
        $planned = $move + @{ isNeeded = $true; excluded = @(); losesData = $false; maxPauseMilliseconds = 10000; notes = @() }
        foreach ($key in $Plan.Keys) { $planned[$key] = $Plan[$key] }
        Set-FakeAnswer $each "POST /v1/traffic/$Application/plan" (ConvertTo-Json $planned)
        $compared = New-FakeVerification @{ member = $addresses[$index] }
        Set-FakeAnswer $each "POST /v1/traffic/$Application/compare" (ConvertTo-Json $compared)

        $traffic = @{ application = $Application; isClustered = [bool]$Clustered; members = $members }
        $cutover = New-FakeCutover ($move + @{ application = $Application })
        $initial = New-FakeList traffic ($traffic + @{ active = $From } + $Before)
        $later = $After ?? @(New-FakeList traffic ($traffic + @{ active = $To; cutover = $cutover }))
        # Members get no request from the module, so they switch after their first response.
        Set-FakeAnswer $each 'GET /v1/traffic' ($Clustered ? @($initial) + $later : $initial)
        $cutover.state = 'Running'
        Set-FakeAnswer $each "POST /v1/traffic/$Application/switch" (ConvertTo-Json $cutover) -Then @{
            'GET /v1/traffic' = $later
        }
        $cutover.phase = 'PreCopy'
        $copy = $cutover + @{ copyOnly = $true; isWaiting = $true }
        Set-FakeAnswer $each "POST /v1/traffic/$Application/copy" (ConvertTo-Json $copy) -Then @{
            'GET /v1/traffic' = @(New-FakeList traffic ($traffic + @{ active = $From; cutover = $copy }))
        }
    }
}

# The JSON of a node whose id is its address.
function New-FakeNodeInfo {
    param([string] $Address = '192.0.2.7', [string] $Version = '0.7.0', [string[]] $FleetKey = @())
    $keys = $FleetKey ? @{ fleetKeys = $FleetKey } : @{}
    ConvertTo-Json ($keys + @{
        id = $Address; hostName = 'fake'; address = $Address; uplink = 'eth0'; daemonVersion = $Version; started = $script:started
        residentBytes = 20MB; isolations = @('Namespace')
    })
}
