# Each driver's functions, by step. README.md describes the steps.

$script:Drivers = @{}
$script:Drivers.redis = @{
    InitializeNode = 'Initialize-RedisNode'
    GetRelease     = 'Get-RedisRelease'
    SetData        = 'Set-RedisData'
    GetEndpoint    = 'Get-RedisEndpoint'
    AssertData     = 'Assert-RedisData'
}
$script:Drivers.postgresql = @{
    InitializeNode    = 'Initialize-PostgresqlNode'
    GetRelease        = 'Get-PostgresqlRelease'
    InitializeService = 'Initialize-PostgresqlService'
    SetData           = 'Set-PostgresqlData'
    GetEndpoint       = 'Get-PostgresqlEndpoint'
    AssertData        = 'Assert-PostgresqlData'
    StartHost         = 'Start-PostgresqlHost'
    AssertHost        = 'Assert-PostgresqlHost'
    GetInode          = 'Get-PostgresqlInode'
    InvokeHandover    = 'Invoke-PostgresqlHandover'
}
$script:Drivers.etcd = @{
    GetRelease  = 'Get-EtcdRelease'
    SetData     = 'Set-EtcdData'
    GetEndpoint = 'Get-EtcdEndpoint'
    AssertData  = 'Assert-EtcdData'
}
$script:Drivers.mysql = @{
    InitializeNode    = 'Initialize-MysqlNode'
    GetRelease        = 'Get-MysqlRelease'
    InitializeService = 'Initialize-MysqlService'
    SetData           = 'Set-MysqlData'
    GetEndpoint       = 'Get-MysqlEndpoint'
    AssertData        = 'Assert-MysqlData'
    StartHost         = 'Start-MysqlHost'
    AssertHost        = 'Assert-MysqlHost'
    GetInode          = 'Get-MysqlInode'
    InvokeHandover    = 'Invoke-MysqlHandover'
}
$script:Drivers.mariadb = @{
    InitializeNode    = 'Initialize-MariadbNode'
    GetRelease        = 'Get-MariadbRelease'
    InitializeService = 'Initialize-MariadbService'
    SetData           = 'Set-MariadbData'
    GetEndpoint       = 'Get-MariadbEndpoint'
    AssertData        = 'Assert-MariadbData'
    StartHost         = 'Start-MariadbHost'
    AssertHost        = 'Assert-MariadbHost'
    GetInode          = 'Get-MariadbInode'
    InvokeHandover    = 'Invoke-MariadbHandover'
}

# The steps that a topology adds or replaces.
$script:RedisReplicas = @{
    GetRelease     = 'Get-RedisReplicasRelease'
    GetEndpoint    = 'Get-RedisReplicasEndpoint'
    StartHost      = 'Start-RedisReplicasHost'
    AssertHost     = 'Assert-RedisReplicasHost'
    GetInode       = 'Get-RedisReplicasInode'
    InvokeHandover = 'Invoke-RedisReplicasHandover'
    AssertSwitch   = 'Assert-RedisReplicasSwitch'
    InvokeFailover = 'Invoke-RedisReplicasFailover'
}
$script:PostgresqlStandbys = @{
    GetRelease     = 'Get-PostgresqlStandbysRelease'
    GetEndpoint    = 'Get-PostgresqlStandbysEndpoint'
    StartHost      = 'Start-PostgresqlStandbysHost'
    AssertHost     = 'Assert-PostgresqlStandbysHost'
    InvokeHandover = 'Invoke-PostgresqlStandbysHandover'
    StartLoad      = 'Start-PostgresqlStandbysLoad'
    CompleteLoad   = 'Complete-PostgresqlStandbysLoad'
    AssertSwitch   = 'Assert-PostgresqlStandbysSwitch'
    InvokeFailover = 'Invoke-PostgresqlStandbysFailover'
}
$script:PostgresqlPatroni = @{
    GetRelease     = 'Get-PostgresqlPatroniRelease'
    GetEndpoint    = 'Get-PostgresqlPatroniEndpoint'
    StartHost      = 'Start-PostgresqlPatroniHost'
    InvokeFailover = 'Invoke-PostgresqlPatroniFailover'
}
$script:EtcdTls = @{
    GetRelease     = 'Get-EtcdTlsRelease'
    StartHost      = 'Start-EtcdTlsHost'
    AssertHost     = 'Assert-EtcdTlsHost'
    GetInode       = 'Get-EtcdTlsInode'
    InvokeHandover = 'Invoke-EtcdTlsHandover'
    InvokeFailover = 'Invoke-EtcdTlsFailover'
}
$script:MysqlReplicas = @{
    GetEndpoint    = 'Get-MysqlReplicasEndpoint'
    StartHost      = 'Start-MysqlReplicasHost'
    AssertHost     = 'Assert-MysqlReplicasHost'
    AssertSwitch   = 'Assert-MysqlReplicasSwitch'
    InvokeFailover = 'Invoke-MysqlReplicasFailover'
}
$script:MariadbReplicas = @{
    GetEndpoint    = 'Get-MariadbReplicasEndpoint'
    StartHost      = 'Start-MariadbReplicasHost'
    AssertHost     = 'Assert-MariadbReplicasHost'
    AssertSwitch   = 'Assert-MariadbReplicasSwitch'
    InvokeFailover = 'Invoke-MariadbReplicasFailover'
}

# Each topology's tables, in the order in which they are searched. The driver's own comes last.
$script:Topologies = @{
    'redis replicas'      = @($script:RedisReplicas)
    'redis sentinel'      = @{ StartHost = 'Start-RedisSentinelHost' }, $script:RedisReplicas
    'redis cluster'       = @{ StartHost = 'Start-RedisClusterHost' }, $script:RedisReplicas
    'postgresql standbys' = @($script:PostgresqlStandbys)
    'postgresql patroni'  = $script:PostgresqlPatroni, $script:PostgresqlStandbys
    'etcd tls'            = @($script:EtcdTls)
    'mysql replicas'      = @($script:MysqlReplicas)
    'mariadb replicas'    = @($script:MariadbReplicas)
}

# Returns the name of the function for a step, or nothing if the driver has none.
function Find-DriverFunction {
    param([pscustomobject] $Demo, [string] $Step)
    $tables = @($script:Topologies["$($Demo.Application) $($Demo.Driver['Topology'])"]) + $script:Drivers[$Demo.Application]
    foreach ($table in $tables) {
        if ($table -and $table.ContainsKey($Step)) { return $table[$Step] }
    }
}

function Invoke-Driver {
    param([pscustomobject] $Demo, [string] $Step, [hashtable] $With = @{}, [switch] $Optional)
    $name = Find-DriverFunction -Demo $Demo -Step $Step
    if ($name) { & $name -Demo $Demo @With }
    elseif (-not $Optional) { throw "The driver of $($Demo.Application) has no step '$Step'." }
}
