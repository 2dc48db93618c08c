# An imported etcd cluster that requires certificates of clients and peers.

function Get-EtcdTlsScenario { New-ImportScenario -Topology tls }
