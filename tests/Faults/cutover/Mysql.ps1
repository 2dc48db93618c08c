# The cutover scenario on an imported MySQL or MariaDB primary with a semi-synchronous and an asynchronous replica.

function Get-MysqlReplicasScenario {
    (New-ImportScenario -Topology replicas -Settle Wait-MysqlReplication) + @{ BeforeImport = 'Set-MysqlRecovery' }
}

function Set-MysqlRecovery {
    param([pscustomobject] $Fleet)
    $demo = $Fleet.Demo
    # MySQL needs these to resume replication soon after a power cut.
    $recovery = 'SET PERSIST_ONLY relay_log_recovery = ON; SET PERSIST replica_net_timeout = 10;'
    Invoke-MysqlQuery -Demo $demo -Node $demo.Hosts[1, 2] -Query "$recovery STOP REPLICA;
        CHANGE REPLICATION SOURCE TO SOURCE_HEARTBEAT_PERIOD = 1; START REPLICA"
    Wait-MysqlReplication -Fleet $Fleet
}

# Waits until a new transaction has reached both replicas, because the check refuses one that has not reconnected.
function Wait-MysqlReplication {
    param([pscustomobject] $Fleet)
    $demo = $Fleet.Demo
    Invoke-MysqlQuery -Demo $demo -Query 'DROP TABLE IF EXISTS shop.absent'
    foreach ($node in $demo.Hosts[1, 2]) { Wait-MysqlReplica -Demo $demo -Node $node -Primary $demo.Hosts[0] }
}

function Get-MariadbReplicasScenario { New-ImportScenario -Topology replicas -Settle Wait-MariadbReplication }

function Wait-MariadbReplication {
    param([pscustomobject] $Fleet)
    $demo = $Fleet.Demo
    Invoke-MysqlQuery -Demo $demo -Query 'DROP TABLE IF EXISTS shop.absent'
    foreach ($node in $demo.Hosts[1, 2]) { Wait-MariadbReplica -Demo $demo -Node $node -Primary $demo.Hosts[0] }
}
