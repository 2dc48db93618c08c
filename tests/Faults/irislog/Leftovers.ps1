# What is on a node, in lines that are the same after every run: whatever a fault left behind is a line more.

# Counts a node's processes, mounts, control groups, links, routes, rules and files. The version that runs is written as V.
function Get-NodeInventory {
    param($Fleet, $Node)
    $space = "vmt-$($Node.Testbed)-$(Split-Path $Node.Folder -Leaf)"
    $processes = @(Get-NodeProcess $Node)
    $daemon = $processes | Where-Object Line -Match $script:roles.daemon | Select-Object -First 1
    $lines = @(
        # Not those that carry operators' commands, nor the supervisor's, nor the tools by which the daemon looks at its network.
        $processes | Where-Object Line -NotMatch '^sshd|^sleep|connect --socket|^/usr/sbin/(ip|nft) ' |
            ForEach-Object { "process $($_.Line)" }
        # Copies of this machine's mounts are none of the node's. Other tests remove theirs at any time.
        Read-ProcFile "/proc/$($daemon.Id)/mounts" | Where-Object { $_ -notmatch ' /tmp/(vm-testbed|vmproxy-disk)-' } |
            ForEach-Object { "mount $(($_ -split ' ')[1, 2])" }
        [IO.Directory]::GetDirectories((Get-NodeGroup $Node), '*', 'AllDirectories') | ForEach-Object { "group $_" }
        Invoke-Tool ip -n $space -o link show | ForEach-Object { "link $(($_ -split '[:@]')[1])" }
        Invoke-Tool ip -n $space rule show | ForEach-Object { "rule $_" }
        Invoke-Tool ip -n $space route show table all | ForEach-Object { "route $_" }
        Invoke-Tool ip netns exec $space nft --terse list ruleset | ForEach-Object { "nft $($_.Trim())" }
        foreach ($folder in 'var/lib/vmproxy', 'run') { Get-NodeFile -Node $Node -Folder $folder }
    )
    # A state file that was damaged comes back once there is something to save.
    $lines = $lines -notmatch '^file var/lib/vmproxy/state/\w+\.json'
    # The gateway starts a new journal file after a torn write. The journal's size limit removes the old ones.
    $lines = $lines -notmatch '^file var/lib/vmproxy/gateway/irislog/journal-\d+\.log$'
    foreach ($version in $Fleet.Undone) {
        $lines = $lines -notmatch "^file var/lib/vmproxy/guests/irislog/$([regex]::Escape($version))(/|$)"
    }
    # Addresses, numbers of slots, processes and ports, checksums and the ids of gateways differ.
    $running = [regex]::Escape("$($Fleet.Version)")
    $lines -replace '(\d+\.){3}\d+', '#' -replace "(?<![\d.])$running(?![\d.])", 'V' -replace
        '(?<=\bvg|\bvm|guests/|-|vmproxy-\w+/)\d+\b', '#' -replace
        '(?<=gateway-irislog-)\w+', '#' -replace '\b(0x[0-9a-f]+|\d{2,})\b', '#' | Group-Object -NoElement |
        ForEach-Object { "$($_.Count) $($_.Name)" } | Sort-Object
}

# The files in a folder of a node, without the content of releases and of guests' state.
function Get-NodeFile {
    param($Node, [string] $Folder)
    $root = Join-Path $Node.Folder $Folder
    & find $root -path '*/tree/*' -prune -o -path '*/state/?*/*' -prune -o ! -type d -printf "file $Folder/%P\n" 2>$null
}
