# An etcd cluster whose cutovers cross the two builds: 1.0 has the earlier build's recipe, and 2.0 has this one's.

function Start-Cluster {
    param([psobject] $Run)
    $Run.VmNodes | Set-AppSetting etcd ETCD_MEMBERS (($Run.Hosts | ForEach-Object Address) -join ' ')
    $Run.VmNodes | Set-AppSetting etcd ETCD_LISTEN_CLIENT_URLS http://0.0.0.0:2379
    $publish = {
        param([string] $Folder, [string] $Version, [int] $TimeoutSeconds, [bool] $IsEarlierModule)
        # The daemons are still the earlier build's.
        $older = $IsEarlierModule ? @{} : @{ LoopbackClients = $false }
        $null = New-AppRelease "$Folder/etcd-$Version" etcd $Version -Recipe etcd -MigrationStart Manual @older |
            Publish-AppVersion -Node (Get-VmNode) | Wait-AppUpgrade -TimeoutSec $TimeoutSeconds -InformationAction Ignore
    }
    Invoke-EarlierModule -Run $Run -Script $publish -ArgumentList $Run.Folder, '1.0', $Run.TimeoutSeconds, $Run.HasModule
    & $publish $Run.Folder '2.0' $Run.TimeoutSeconds
}

function Invoke-Etcdctl {
    param([psobject] $Node, [string[]] $Arguments)
    Invoke-Tool etcdctl --endpoints "$($Node.Address):2379" --command-timeout 60s @Arguments
}

# Writes a key, switches to the other version, and checks that every member has all keys.
function Switch-Cluster {
    param([psobject] $Run, [psobject] $Coordinator)
    $Run.ClusterKeys.Add("key-$($Run.ClusterKeys.Count)")
    $null = Invoke-Etcdctl $Run.Hosts[0] put, $Run.ClusterKeys[-1], $Run.ClusterKeys[-1]
    $target = $Run.ClusterKeys.Count % 2 ? '2.0' : '1.0'
    $limit = [timespan]::FromSeconds([math]::Min(120, $Run.TimeoutSeconds))
    $null = Switch-AppVersion etcd $target -Node $Coordinator -MaxPause $limit -Confirm:$false -InformationAction Ignore
    foreach ($node in $Run.Hosts) {
        Wait-Condition -Demo $Run -What "etcd $target is active on $($node.Name)" -Condition {
            "$((Get-AppTraffic etcd -Node $node.Name).Active)" -eq $target
        }
        $found = Invoke-Etcdctl $node get, key-, --prefix, --print-value-only
        if ("$found" -ne "$($Run.ClusterKeys)") { throw "etcd $target on $($node.Name) has '$found', not '$($Run.ClusterKeys)'." }
    }
    Write-Done $Run "$Coordinator ($($Coordinator.DaemonBuild)) switched the etcd cluster to $target with all its keys"
}
