# The paper's figure 7: how long CFS takes to write and read files, on the hosts themselves and in guests.

# A row for each way to run CFS, size of the file, and prefetch window. One fleet runs it on the hosts, one in a guest of the
# first node alone, whose peers have no daemon, and one in guests of all nodes.
function Measure-FileTime {
    param($OnHosts, $InOneGuest, $InGuests, [int[]] $Kilobytes, [int[]] $Window, [int] $Rounds)
    $release = @{ Version = '1.0'; Port = 'udp/7010', 'tcp/7011' }
    foreach ($demo in $OnHosts, $InOneGuest, $InGuests) {
        Start-DemoTestbed -Demo $demo
        Set-JoinList -Demo $demo
    }
    Install-DemoDaemon -Demo $InGuests
    Publish-DemoRelease -Demo $InGuests -Release (New-CfsRelease -Demo $InGuests @release)
    Copy-ToHost -Demo $OnHosts -Tree (New-ReleaseTree -Demo $OnHosts -Version 1.0 -Program 'cfs')
    Invoke-OnHost -Demo $OnHosts (Get-StartCommand 1.0 -Serve './cfs serve')
    $first, $others = Split-Demo $InOneGuest
    Copy-ToHost -Demo $others -Tree (New-ReleaseTree -Demo $others -Version 1.0 -Program 'cfs')
    Invoke-OnHost -Demo $others (Get-StartCommand 1.0 -Serve './cfs serve')
    Install-DemoDaemon -Demo $first
    Publish-DemoRelease -Demo $first -Release (New-CfsRelease -Demo $first @release)

    $ways = [ordered]@{
        host = $OnHosts, 7011; 'guest, alone' = $InOneGuest, 7011; guest = $InGuests, 7011; gateway = $InGuests, 8011
    }
    $cfs = Get-DemoArtifact -Demo $InGuests -Path 'cfs/1.0/cfs'
    foreach ($way in @($ways.Keys)) {
        $demo, $port = $ways[$way]
        $gateways = @(foreach ($node in $demo.Hosts) { "http://$($node.Address):$port" })
        Wait-Condition -Demo $demo -What 'the ring is whole' -Condition { try { Test-Ring -Gateways $gateways } catch { $false } }
        $ways[$way] = $gateways[0]
        # The nodes meet each other.
        $null = Invoke-Tool $cfs measure --gateway $gateways[0] --files 5
    }
    foreach ($size in $Kilobytes) {
        foreach ($count in $Window) {
            $times = Measure-InTurn -Way $ways -Rounds $Rounds -Measure {
                Invoke-Tool $cfs measure --gateway $args[0] --bytes ($size * 1KB) --window $count --files 3 | ConvertFrom-Json
            }
            foreach ($way in $ways.Keys) {
                [pscustomobject]@{
                    Way = $way; Kilobytes = $size; Window = $count
                    Read = Get-Median $times[$way].reads; Write = Get-Median $times[$way].writes
                }
            }
        }
    }
    Write-Done -Demo $InGuests 'The times to write and read files are measured'
}

# The same testbed as two demos: its first node, and the others.
function Split-Demo {
    param($Demo)
    foreach ($part in (0..0), (1..($Demo.Nodes - 1))) {
        $of = $Demo.PSObject.Copy()
        $of.Hosts, $of.VmNodes, $of.Nodes = @($Demo.Hosts[$part]), @($Demo.VmNodes[$part]), $part.Count
        $of
    }
}

function Format-FileTime {
    param($FileTimes)
    '## Figure 7: times to write and read files in CFS'
    ''
    'Medians for each prefetch window. `guest, alone` is a guest whose peers have no daemon, so the kernel only translates ' +
    'addresses. `gateway` is the path of clients that send no version. In the paper, guests took about 100 % longer, and the ' +
    'router accounted for 20 % of that.'
    ''
    $ways = @($FileTimes | ForEach-Object Way | Select-Object -Unique)
    Format-ComparisonHead '', 'file', 'window' $ways
    foreach ($what in 'Read', 'Write') {
        for ($row = 0; $row -lt $FileTimes.Count; $row += $ways.Count) {
            $of = @($FileTimes[$row..($row + $ways.Count - 1)])
            '| {0} | {1:n0} KB | {2} | {3} |' -f $what.ToLowerInvariant(), $of[0].Kilobytes, $of[0].Window,
                (Format-Comparison $of.$what -Format '{0:n0} ms')
        }
    }
    ''
    $largest = ($FileTimes | Measure-Object Kilobytes -Maximum).Maximum
    $lines = [ordered]@{}
    foreach ($way in $ways) {
        $lines[$way] = @($FileTimes | Where-Object { $_.Way -eq $way -and $_.Kilobytes -eq $largest } |
                ForEach-Object { , @($_.Window, $_.Read) })
    }
    Add-Chart -Name figure-7 -Title "Time to read a file of $largest KB" -Across 'prefetch window, blocks' -Up ms -Lines $lines
}
