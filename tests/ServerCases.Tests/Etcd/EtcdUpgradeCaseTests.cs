using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Etcd;

public sealed class EtcdUpgradeCaseTests(EtcdUpgradeBatch batch) : CaseTests<EtcdUpgradeBatch>(batch);

/// <summary>From etcd 3.3 to Debian's server, and back.</summary>
public sealed class EtcdUpgradeBatch : EtcdBatch
{
    public override string Name => "upgrade";

    protected override string OlderPrograms => Servers.FromConda("etcd=3.3");
}
