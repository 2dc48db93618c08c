# Disks that are full, files that are damaged, and crashes between two writes.

# The readings are on the same disk.
$script:faults['disk-full'] = $script:nodeFaults['disk-full'] + @{ Loses = $true; Hold = { 500 + $args[0].Value % 2000 } }

# The daemon ends, and finds a state file damaged when it is back.
$script:faults['state-damaged'] = @{
    Away   = $true
    Loses  = $true
    Inject = {
        param($Fleet, $Run, $Strike)
        $null = Stop-NodeProcess -Node $Strike.Node -Role daemon
        $files = @(Get-ChildItem (Join-Path $Strike.Node.Folder 'var/lib/vmproxy/state') -Filter *.json | Sort-Object Name)
        $file = $files[$Strike.Value % $files.Count]
        $bytes = [IO.File]::ReadAllBytes($file)
        $ways = @(
            { , [byte[]]@() }
            { , $bytes[0..[int]($bytes.Length / 2)] }
            { [Random]::new($Strike.Value).NextBytes($bytes); , $bytes }
        )
        [IO.File]::WriteAllBytes($file, (& $ways[[int]($Strike.Value / 100) % $ways.Count]))
        $Run.Notes.Add("$($file.Name) on n$($Strike.Index + 1) was damaged")
    }
    Heal   = {
        param($Fleet, $Run, $Strike)
        Wait-Condition -Demo $Fleet.Demo -What 'the daemon is back after its state was damaged' -Condition {
            Get-NodeAnswer -Node $Strike.Node -Path /v1/versions
        }
        # The daemon's status names the file until an operator deletes it.
        Remove-NodeFile (Join-Path $Strike.Node.Folder 'var/lib/vmproxy/state/*.damaged-*')
        # A node that has lost its certificate needs a new one from an operator.
        if ($Run.Notes -match "^fleet\.json on n$($Strike.Index + 1) ") {
            $fleetKey = Join-Path $Fleet.Demo.Folder 'fleet.pem'
            $daemon = Get-DemoArtifact -Demo $Fleet.Demo -Path 'vmproxy/vmproxy'
            $null = $Fleet.Demo.VmNodes[$Strike.Index] | Install-VmNode -DaemonPath $daemon -FleetKey $fleetKey
        }
    }
}

# The daemon ends itself between two of its writes. The configuration says where, and only to the daemon that starts next.
$script:faults['crash-at-write'] = @{
    Before = {
        param($Fleet, $Run, $Strike)
        $configuration = Join-Path $Strike.Node.Folder 'etc/vmproxy/vmproxy.json'
        Set-Content -Path $configuration -Value "{ `"failPoint`": $(1 + $Strike.Value % 100) }"
        $before = Get-DaemonId $Strike.Node
        $null = Stop-NodeProcess -Node $Strike.Node -Role daemon
        Wait-Condition -Demo $Fleet.Demo -What 'the next daemon has started' -Condition {
            (Get-DaemonId $Strike.Node) -notin $null, $before
        }
        $Strike | Add-Member Daemon (Get-DaemonId $Strike.Node)
        Wait-Condition -Demo $Fleet.Demo -What 'it serves, or has ended' -Condition {
            (Get-DaemonId $Strike.Node) -ne $Strike.Daemon -or (Get-NodeAnswer $Strike.Node /v1/health)
        }
        Remove-Item $configuration
    }
    Inject = {}
    After  = {
        param($Fleet, $Run, $Strike)
        $reached = (Get-DaemonId $Strike.Node) -ne $Strike.Daemon
        $what = $reached ? 'ended at' : 'did not come to'
        $Run.Notes.Add("the daemon on n$($Strike.Index + 1) $what point $(1 + $Strike.Value % 100)")
        # The next run's daemon must not end there.
        if (-not $reached) { $null = Stop-NodeProcess -Node $Strike.Node -Role daemon }
    }
}

function Get-DaemonId {
    param($Node)
    Get-NodeProcess $Node | Where-Object Line -Match $script:roles.daemon | Select-Object -First 1 | ForEach-Object Id
}
