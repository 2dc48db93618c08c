# The topology 'replicas' (see ../README.md): the primary n1, the semi-synchronous replica n2 and the asynchronous replica n3.
# Only the primary has a binary log of its own.

function Start-MariadbReplicasHost {
    param([pscustomobject] $Demo)
    $Demo.Driver.Primary = $Demo.Hosts[0]
    $all = "rpl-semi-sync-master-timeout = 3600000`nrpl-semi-sync-master-wait-point = AFTER_SYNC`nslave-net-timeout = 10`n"
    $own = "log-bin`nsync-binlog = 1", "read-only`nrpl-semi-sync-slave-enabled", 'read-only'
    $further = $Demo.Driver['HostOptions'] ?? @('') * $own.Count
    Start-MariadbHost -Demo $Demo -Config (0..($Demo.Nodes - 1) | ForEach-Object { "$all$($own[$_])`n$($further[$_])" })
    Invoke-MysqlQuery -Demo $Demo -Query "CREATE USER replicator IDENTIFIED BY $($Demo.Driver.Literal);
        GRANT REPLICATION SLAVE ON *.* TO replicator"
    Connect-MariadbReplica -Demo $Demo -Node ($Demo.Hosts | Select-Object -Skip 1) -Primary $Demo.Hosts[0]
    Invoke-MysqlQuery -Demo $Demo -Query 'SET GLOBAL rpl_semi_sync_master_enabled = ON'
}

function Connect-MariadbReplica {
    param([pscustomobject] $Demo, [pscustomobject[]] $Node, [pscustomobject] $Primary)
    Invoke-MysqlQuery -Demo $Demo -Node $Node -Query "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '$($Primary.Address)',
        MASTER_USER = 'replicator', MASTER_PASSWORD = $($Demo.Driver.Literal), MASTER_USE_GTID = slave_pos,
        MASTER_CONNECT_RETRY = 1; START SLAVE"
}

function Get-MariadbReplicasEndpoint { param([pscustomobject] $Demo) Get-MysqlReplicasEndpoint -Demo $Demo }

# Does not wait: the new replicas must have been connected before the pause.
function Assert-MariadbReplicasSwitch {
    param([pscustomobject] $Demo)
    $found = Invoke-MysqlQuery -Demo $Demo -Query "SELECT COUNT(*) FROM information_schema.processlist
        WHERE user = 'replicator' AND command = 'Binlog Dump'; SELECT variable_value FROM information_schema.global_status
        WHERE variable_name RLIKE 'semi_sync_master_(clients|no_tx|status)' ORDER BY variable_name"
    if ("$found" -ne '2 1 0 ON') { throw "The replicas, semi-synchronous ones, unconfirmed commits and status are '$found'." }
    Write-Done -Demo $Demo 'Right after the switch, both replicas are connected, and n2 has confirmed every commit'
}

function Assert-MariadbReplicasHost {
    param([pscustomobject] $Demo, [version] $Version)
    $primary = $Demo.Driver.Primary
    $replicas = @($Demo.Hosts | Where-Object Name -NotIn $primary.Name, $Demo.Driver['Lost'])
    Assert-MariadbHost -Demo $Demo -Version $Version -Node (@($primary) + $replicas)
    foreach ($node in $replicas) {
        Wait-MariadbReplica -Demo $Demo -Node $node -Primary $primary
        $found = Invoke-MysqlQuery -Demo $Demo -Node $node -Query 'SELECT @@read_only; CHECKSUM TABLE shop.samples'
        if ("$found" -ne "1 $($Demo.Driver.Digest)") { throw "$($node.Name) is writable, or has other data: '$found'." }
    }
}

function Wait-MariadbReplica {
    param([pscustomobject] $Demo, [pscustomobject] $Node, [pscustomobject] $Primary)
    $position = Invoke-MysqlQuery -Demo $Demo -Node $Primary -Query 'SELECT @@gtid_binlog_pos'
    Wait-Condition -Demo $Demo -What "$($Node.Name) has all that $($Primary.Name) has" -Condition {
        (Invoke-MysqlQuery -Demo $Demo -Node $Node -Query "SELECT MASTER_GTID_WAIT('$position', 1)") -eq '0'
    }
}

# Cuts the primary's power, promotes n2 and lets n3 follow it, as an operator would.
function Invoke-MariadbReplicasFailover {
    param([pscustomobject] $Demo)
    $n2, $n3 = $Demo.Hosts[1, 2]
    Stop-DemoNode -Demo $Demo -Index 0
    $Demo.Driver.Lost = $Demo.Hosts[0].Name
    Write-Done -Demo $Demo 'The primary n1 has lost power'
    foreach ($node in $n2, $n3) {
        $status = Invoke-MysqlQuery -Demo $Demo -Node $node -Query 'STOP SLAVE IO_THREAD; SHOW SLAVE STATUS'
        $received = @($status -split "`t" -match '^0-\d+-\d+$')[0]
        Invoke-MysqlQuery -Demo $Demo -Node $node -Query "DO MASTER_GTID_WAIT('$received')"
    }
    # n3 may have received more than n2.
    $sequence = "SELECT SUBSTRING_INDEX(@@gtid_slave_pos, '-', -1)"
    $own, $other = [long[]](Invoke-MysqlQuery -Demo $Demo -Node $n2, $n3 -Query $sequence)
    if ($other -gt $own) {
        Connect-MariadbReplica -Demo $Demo -Node $n2 -Primary $n3
        Wait-MariadbReplica -Demo $Demo -Node $n2 -Primary $n3
    }
    Invoke-MysqlQuery -Demo $Demo -Node $n2 -Query 'STOP SLAVE; RESET SLAVE ALL; SET GLOBAL rpl_semi_sync_master_enabled = ON'
    Invoke-MysqlQuery -Demo $Demo -Node $n3 -Query 'SET GLOBAL rpl_semi_sync_slave_enabled = ON'
    Connect-MariadbReplica -Demo $Demo -Node $n3 -Primary $n2
    $Demo.Driver.Primary = $n2
    Invoke-MysqlQuery -Demo $Demo -Query 'SET GLOBAL read_only = OFF'
    Write-Done -Demo $Demo 'n2 is promoted, and n3 is its semi-synchronous replica'
}
