# The same upgrade without VersionManager: SourceRouter runs on the hosts themselves, and an operator restarts it in another
# version. Nodes of the two versions do not understand each other.

# A row for each way to do it. The files are on the hosts before.
function Measure-UpgradeByHand {
    param($Demo)
    Start-DemoTestbed -Demo $Demo
    foreach ($version in '1.0', '2.0') { Copy-ToHost -Demo $Demo -Tree (New-SourceRouterTree -Demo $Demo -Version $version) }
    # Between nodes the operator waits for a second, and not for an answer: while both versions run, they keep ending each other.
    $ways = [ordered]@{
        'all nodes at once'     = { Invoke-OnHost -Demo $Demo (Get-StopCommand), (Get-StartCommand 2.0) }
        'one node every second' = { Invoke-OnHost -Demo $Demo "$(Get-StopCommand); $(Get-StartCommand 2.0); sleep 1" }
    }
    foreach ($way in $ways.Keys) {
        Invoke-OnHost -Demo $Demo (Get-StopCommand), (Get-StartCommand 1.0)
        # On every host, it is stopped and started.
        Measure-Lookup -Demo $Demo -Period $way -Commands (2 * $Demo.Nodes) -While {
            Wait-DemoClient -Demo $Demo -Until { $_.versions['1.0'] -gt 0 -and $_.failed -eq 0 } -What 'answers of 1.0'
            & $ways[$way]
            Wait-DemoClient -Demo $Demo -Until { $_.versions['2.0'] -gt 0 -and $_.failed -eq 0 } -What 'answers of 2.0'
        }
    }
    Write-Done -Demo $Demo 'The same upgrade by hand is measured'
}

# Copies a version's files to /tmp/VERSION of every host.
function Copy-ToHost {
    param($Demo, [string] $Tree)
    foreach ($node in $Demo.Hosts) { Copy-Item -Path $Tree -Destination (Join-Path $node.Folder 'tmp') -Recurse }
}

# Runs each command on all hosts, one after another, before the next command.
function Invoke-OnHost {
    param($Demo, [string[]] $Command)
    foreach ($step in $Command) {
        foreach ($node in $Demo.Hosts) { $null = Invoke-VmTestbedCommand $node $step }
    }
}

# Starts a program of /tmp/VERSION as a service that is started again 100 ms after its end, as by systemd: SourceRouter ends at a
# message that it does not understand.
function Get-StartCommand {
    param([version] $Version, [string] $Serve = './sourcerouter serve --table answers.table')
    $service = 'echo $$ >/tmp/service; while :; do {0}; sleep 0.1; done' -f $Serve
    "cd /tmp/$Version && { setsid sh -c '$service' </dev/null >/dev/null 2>&1 & }"
}

function Get-StopCommand {
    'if [ -e /tmp/service ]; then kill -- "-$(cat /tmp/service)"; fi'
}

# The table, in Markdown.
function Format-UpgradeByHand {
    param($ByHand)
    '## The same upgrade by hand'
    ''
    'This comparison is not in the paper. SourceRouter runs directly on the hosts and is restarted in the new, incompatible ' +
    'version, whose files are already there. One client sends requests and retries at once after a failure. Behind a proxy it ' +
    'sends only requests that one node can serve, because nodes contact each other directly. `memory` covers all processes on ' +
    'the hosts once the new version runs, and `commands` counts what the operator types.'
    ''
    '| way | hosts | commands | memory | failed requests | from the first to the last |'
    '| --- | --- | --- | --- | --- | --- |'
    foreach ($row in $ByHand) {
        '| {0} | {1} | {2} | {3:n0} MB | {4} of {5} | {6:n1} s |' -f $row.Period, $row.Hosts, $row.Commands, $row.Megabytes,
            $row.Failed, $row.Sent, $row.FailingSeconds
    }
}
