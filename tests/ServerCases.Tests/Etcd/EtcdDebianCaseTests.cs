using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Etcd;

[Trait(Servers.Trait, Servers.Debian)]
public sealed class EtcdDebianCaseTests(EtcdDebianBatch batch) : CaseTests<EtcdDebianBatch>(batch);

/// <summary>Debian's server on both sides.</summary>
public sealed class EtcdDebianBatch : EtcdBatch
{
    public override string Name => "debian";

    protected override string OlderPrograms => Etcdctl.Debian;
}
