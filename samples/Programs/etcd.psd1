# Carries no data: each version starts empty. To keep the data, use New-AppRelease -Recipe etcd (docs/recipes/etcd.md).
@{
    Start      = 'start.sh'
    Port       = 'tcp/2379', 'tcp/2380'
    State      = '/var/lib/etcd-cluster'
    # Healthy with a quorum, so other nodes must get the version before the first is healthy.
    HealthHook = '/usr/bin/etcdctl', 'endpoint', 'health'
    Clustered  = $true
}
