# The clients: a workload each for redis and notes, and SourceRouter's own client over TCP and over UDP.

# Each gets a copy of the run with a folder and a process of its own.
function Start-Load {
    param([psobject] $Run)
    foreach ($name in 'redis', 'notes', 'tcp', 'udp') {
        $Run.Loads[$name] = $Run.PSObject.Copy()
        $Run.Loads[$name].Folder = (New-Item -ItemType Directory -Path (Join-Path $Run.Folder "clients-$name")).FullName
    }
    $addresses = $Run.Hosts.ForEach('Address')
    $pace = @{ IntervalMilliseconds = 150; RequestTimeoutSeconds = 30 }
    $primary = @{ address = $addresses[0]; port = 6379; store = 'redis' }
    Start-Workload -Demo $Run.Loads.redis -Adapter 'redis.SetMembers' -Endpoint $primary @pace
    $gateways = $addresses | ForEach-Object { @{ address = $_; port = 8080; store = $_ } }
    Start-Workload -Demo $Run.Loads.notes -Adapter 'http.Notes' -Endpoint $gateways @pace
    foreach ($transport in 'tcp', 'udp') {
        Start-DemoClient -Demo $Run.Loads[$transport] -Program 'sourcerouter/1.0/sourcerouter' -Arguments @(
            'client', '--nodes', ($addresses -join ','), '--concurrency', 1, '--transport', $transport, '--timeout', 30,
            '--pause', 50)
    }
}

# Waits until every client has completed further requests.
function Wait-Load {
    param([psobject] $Run)
    foreach ($name in 'redis', 'notes') { Wait-Workload -Demo $Run.Loads[$name] -Requests 1 }
    foreach ($transport in 'tcp', 'udp') {
        Wait-DemoClient -Demo $Run.Loads[$transport] -What "lookup over $transport" -Until { $_.versions.Count }
    }
}

# Suspends the writers. No request may have failed, and every acknowledged write must be readable: from Redis's primary and
# replicas, or through the gateway that took it. Returns the numbers of requests.
function Assert-Written {
    param([psobject] $Run)
    $stored = @{
        redis = {
            $read = { @(Invoke-Tool timeout 30 redis-cli -h $args[0] smembers written) }
            $count = (& $read $Run.Hosts[0].Address).Count
            foreach ($address in $Run.Hosts.ForEach('Address')) {
                # Replication is asynchronous.
                Wait-Condition -Demo $Run -What "$address has $count writes" -Condition { (& $read $address).Count -ge $count }
                @{ Store = 'redis'; Items = & $read $address }
            }
        }
        notes = {
            foreach ($address in $Run.Hosts.ForEach('Address')) {
                $notes = Invoke-Tool curl -fsS --noproxy $address --max-time 30 "http://${address}:8080/cgi-bin/notes.sh"
                @{ Store = $address; Items = $notes }
            }
        }
    }
    foreach ($name in 'redis', 'notes') {
        $report = Get-WorkloadReport -Demo $Run.Loads[$name] -Stored $stored[$name]
        Assert-History -Report $report
        '{0,9:n0} requests  {1}' -f ($report.Stages | Measure-Object Requests -Sum).Sum, $name
    }
}

# No lookup may have failed. Returns the numbers of requests.
function Stop-Lookup {
    param([psobject] $Run)
    foreach ($transport in 'tcp', 'udp') {
        $load = $Run.Loads[$transport]
        if ($load.Client.Process.HasExited) { throw "The $transport client exited early." }
        $report = Stop-DemoClient -Demo $load
        if ($report.Failures.Count) { throw "A lookup over $transport failed: $($report.Failures[0])" }
        '{0,9:n0} requests  sourcerouter-{1}' -f $report.Summary.sent, $transport
    }
}
