# Carries no data: each version starts without the znodes and sessions of the previous one.
@{
    Start      = 'start.sh'
    Port       = 'tcp/2181', 'tcp/2888', 'tcp/3888'
    State      = '/var/lib/zookeeper-ensemble'
    # Healthy with a quorum, so other nodes must get the version before the first is healthy.
    HealthHook = './healthy.sh'
    Clustered  = $true
}
