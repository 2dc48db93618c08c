# The paper's figure 6b and table 3: how long IrisLog takes to answer queries, on the hosts themselves and in guests; and how long
# a new version takes from the root of the hierarchy to each level.

$script:siteFile = Join-Path $PSScriptRoot 'sites.json'

# The queries of figure 6b, by the lowest common ancestor of the nodes that they ask: the last node asks for its own readings, for
# those of its site, and so on.
$script:paperQuery = [ordered]@{
    node    = '/irislog/country/region[@id="region-2"]/site[@id="site-10"]/node[@id="n12"]'
    site    = '/irislog/country/region[@id="region-2"]/site[@id="site-10"]/node'
    region  = '/irislog/country/region[@id="region-2"]/site/node'
    country = '/irislog/country/region/site/node'
}

# Rows for the figure and for the table. The two fleets are as in figure 6a.
function Measure-Hierarchy {
    param($OnHosts, $InGuests, [int] $Rounds)
    Start-SiteTestbed -Demo $InGuests
    $hierarchy = Set-PaperHierarchy -Demo $InGuests
    Install-DemoDaemon -Demo $InGuests
    $ports = @{ Port = 'tcp/7020', 'tcp/7021' }
    Publish-DemoRelease -Demo $InGuests -Release (New-IrisLogRelease -Demo $InGuests -Version 1.0 @ports)
    Start-SiteTestbed -Demo $OnHosts
    $null = Set-PaperHierarchy -Demo $OnHosts
    Copy-ToHost -Demo $OnHosts -Tree (New-ReleaseTree -Demo $OnHosts -Version 1.0 -Program 'irislog')
    Invoke-OnHost -Demo $OnHosts (Get-StartCommand 1.0 -Serve './irislog serve')
    $times = @(Measure-QueryTime -OnHosts $OnHosts -InGuests $InGuests -Rounds $Rounds)
    Write-Done -Demo $InGuests 'The response times of queries are measured'

    $new = New-IrisLogRelease -Demo $InGuests -Version 2.0 -Predecessor 1.0 @ports
    $all = @{ Uri = Get-QueryUri "$($InGuests.Hosts[-1].Address):8021" country }
    $responses = @(Measure-QueryPeriod @all -Period 'Steady state' -Until { $args[0].TotalSeconds -gt 15 })
    $published = [DateTimeOffset]::UtcNow
    Publish-FirstNode -Demo $InGuests -Release $new
    $about = @{ Application = $InGuests.Application; Version = '2.0' }
    $responses += Measure-QueryPeriod @all -Period 'Upgrade' -Until {
        @($InGuests.VmNodes | Get-AppUpgrade @about | Where-Object State -EQ 'Succeeded').Count -eq $InGuests.Nodes
    }
    $rows = Get-UpgradeRow -Upgrades @($InGuests.VmNodes | Get-AppUpgrade @about) -Published $published
    [pscustomobject]@{
        Times = $times; Levels = @(Get-LevelRow -Demo $InGuests -Hierarchy $hierarchy -Rows $rows); Responses = $responses
    }
}

# Sends one query after another, and looks every second whether the period is over.
function Measure-QueryPeriod {
    param([string] $Uri, [string] $Period, [scriptblock] $Until)
    $http = [Net.Http.HttpClient]::new()
    $failed = 0
    $milliseconds = [Collections.Generic.List[double]]::new()
    $all = [Diagnostics.Stopwatch]::StartNew()
    do {
        $second = [Diagnostics.Stopwatch]::StartNew()
        while ($second.ElapsedMilliseconds -lt 1000) {
            $clock = [Diagnostics.Stopwatch]::StartNew()
            try { $null = $http.GetStringAsync($Uri).GetAwaiter().GetResult() } catch { $failed++ }
            $milliseconds.Add($clock.Elapsed.TotalMilliseconds)
        }
    } until (& $Until $all.Elapsed)
    $http.Dispose()
    $milliseconds.Sort()
    [pscustomobject]@{
        Application = 'IrisLog'; Period = $Period; Sent = $milliseconds.Count; Failed = $failed; P50 = Get-Median $milliseconds
        P99 = $milliseconds[[int](0.99 * ($milliseconds.Count - 1))]; Slowest = $milliseconds[-1]
    }
}

# Starts the hosts in the paper's sites, with fast links at first.
function Start-SiteTestbed {
    param($Demo)
    Start-DemoTestbed -Demo $Demo -With @{ Topology = $script:siteFile }
    Set-SiteLink -Demo $Demo -Network 'fast'
}

function Set-SiteLink {
    param($Demo, [ValidateSet('fast', 'sites')] [string] $Network)
    $topology = Read-TestbedTopology $script:siteFile
    if ($Network -eq 'sites') { Set-TestbedTopology -Testbed $Demo.Testbed -Topology $topology }
    else {
        $links = @(1..$topology.Count | ForEach-Object { "site$_" }) + @(1..$Demo.Nodes | ForEach-Object { "n$_" })
        foreach ($link in $links) { Reset-TestbedLink -Testbed $Demo.Testbed -Node $link }
    }
}

# Gives the hosts the paper's hierarchy, and returns it.
function Set-PaperHierarchy {
    param($Demo)
    $hierarchy = New-PaperHierarchy -Addresses @($Demo.Hosts | ForEach-Object Address)
    $null = Set-NodeHierarchy -Demo $Demo -Hierarchy $hierarchy
    $hierarchy
}

function Measure-QueryTime {
    param($OnHosts, $InGuests, [int] $Rounds)
    $ways = [ordered]@{
        host = "$($OnHosts.Hosts[-1].Address):7021"; guest = "$($InGuests.Hosts[-1].Address):7021"
        gateway = "$($InGuests.Hosts[-1].Address):8021"
    }
    $http = [Net.Http.HttpClient]::new()
    try {
        foreach ($way in $ways.Values) {
            Wait-Condition -Demo $InGuests -What "every node of $way has readings" -Condition {
                $asked = $http.GetAsync((Get-QueryUri $way country))
                try { $asked.GetAwaiter().GetResult().IsSuccessStatusCode } catch { $false }
            }
        }
        foreach ($network in 'fast', 'sites') {
            foreach ($demo in $OnHosts, $InGuests) { Set-SiteLink -Demo $demo -Network $network }
            foreach ($level in $script:paperQuery.Keys) {
                $times = Measure-InTurn -Way $ways -Rounds $Rounds -Measure {
                    $uri = Get-QueryUri $args[0] $level
                    # The first one opens connections.
                    $null = $http.GetStringAsync($uri).GetAwaiter().GetResult()
                    $all = [Diagnostics.Stopwatch]::StartNew()
                    while ($all.ElapsedMilliseconds -lt 1000) {
                        $clock = [Diagnostics.Stopwatch]::StartNew()
                        $null = $http.GetStringAsync($uri).GetAwaiter().GetResult()
                        $clock.Elapsed.TotalMilliseconds
                    }
                }
                foreach ($way in $ways.Keys) {
                    $of = $times[$way] | Measure-Object -Average -StandardDeviation
                    $interval = 1.96 * $of.StandardDeviation / [math]::Sqrt($of.Count)
                    [pscustomobject]@{ Way = $way; Network = $network; Level = $level; Mean = $of.Average; Interval = $interval }
                }
            }
        }
    }
    finally {
        $http.Dispose()
    }
    foreach ($demo in $OnHosts, $InGuests) { Set-SiteLink -Demo $demo -Network 'fast' }
}

function Get-QueryUri {
    param([string] $At, [string] $Level)
    $query = 'avg({0}/reading[@sensor="load1"]/@value)' -f $script:paperQuery[$Level]
    "http://$At/query?maxAge=0&xpath=$([uri]::EscapeDataString($query))"
}

function Format-QueryTime {
    param($QueryTimes)
    '## Figure 6b: response times of IrisLog by the nodes that a query asks'
    ''
    'Means with 95 % confidence intervals, in the paper''s hierarchy of 12 nodes. One query at a time enters at the last node ' +
    'and asks for the readings of that node, its site, its region or the country. `gateway` is the path of clients that send ' +
    'no version. `sites` has the paper''s links: 100 Mbit/s within a site, and 5 Mbit/s with 10 to 30 ms of delay between ' +
    'sites. In the paper, guests took 6 % longer for one node and 36 % longer for a region or the country.'
    ''
    '| network | asked | host | guest | | gateway | |'
    '| --- | --- | --- | --- | --- | --- | --- |'
    for ($row = 0; $row -lt $QueryTimes.Count; $row += 3) {
        $onHost, $inGuest, $byGateway = $QueryTimes[$row..($row + 2)]
        '| {0} | {1} | {2} | {3} | {4} | {5} | {6} |' -f $onHost.Network, $onHost.Level,
            (Format-Mean $onHost), (Format-Mean $inGuest), (Format-More $inGuest.Mean $onHost.Mean),
            (Format-Mean $byGateway), (Format-More $byGateway.Mean $onHost.Mean)
    }
    ''
    $asked = @{ node = 1; site = 2; region = 4; country = 12 }
    $lines = [ordered]@{}
    foreach ($way in 'host', 'guest', 'gateway') {
        $lines[$way] = @($QueryTimes | Where-Object { $_.Way -eq $way -and $_.Network -eq 'sites' } |
                ForEach-Object { , @($asked[$_.Level], $_.Mean, $_.Interval) })
    }
    Add-Chart -Name figure-6b -Title 'Response time over the links of the paper' -Across 'nodes asked' -Up ms -Lines $lines
}

function Format-Mean {
    param($Of)
    $plusMinus = [char]0xb1
    '{0:n2} {1} {2:n2} ms' -f $Of.Mean, $plusMinus, $Of.Interval
}

function Format-LevelArrival {
    param($Levels)
    '## Table 3: arrival of a new version of IrisLog by the depth of the hierarchy'
    ''
    'The version is published at the root. The paper used a separate fleet for each depth; this run uses one fleet of 12 ' +
    'nodes.'
    ''
    '| depth | paper | here |'
    '| --- | --- | --- |'
    $depth = 0
    $paper = [ordered]@{ region = '2:19'; site = '4:48'; node = '7:09' }
    foreach ($level in $paper.Keys) {
        $depth++
        $last = ($Levels | Where-Object Level -EQ $level | Measure-Object Arrived -Maximum).Maximum
        '| {0} ({1}s) | {2} min | {3:n1} s |' -f $depth, $level, $paper[$level], $last
    }
}
