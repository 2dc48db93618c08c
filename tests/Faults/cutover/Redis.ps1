# Redis with replicas, Sentinel or Cluster. The longer faults make the last two fail over, and the new roles stay.

function Get-RedisReplicasScenario { New-ImportScenario -Topology replicas -Settle Wait-RedisFleet }

function Get-RedisSentinelScenario { New-ImportScenario -Topology sentinel -Settle Wait-RedisFleet }

function Get-RedisClusterScenario { New-ImportScenario -Topology cluster -Settle Wait-RedisFleet }

function Wait-RedisFleet {
    param([pscustomobject] $Fleet)
    Assert-RedisReplicasHost -Demo $Fleet.Demo -Version (Wait-FleetSettled -Fleet $Fleet)
}
