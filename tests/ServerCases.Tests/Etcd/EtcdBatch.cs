using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Etcd;

/// <summary>Runs the cases' shell scripts. etcd has no databases, so each case has a prefix.</summary>
public abstract class EtcdBatch : CaseBatch
{
    public override string Recipe => "etcd";

    protected override Release Older => CreateRelease("1.0", OlderPrograms);

    protected override Release Newer => CreateRelease("2.0", Etcdctl.Debian);

    protected abstract string OlderPrograms { get; }

    protected override Task<Output> RunScriptAsync(Guest guest, ServerCase owner, string path) =>
        guest.TryRunAsync(["bash", "/run/tests/ServerCases.Tests/Etcd/run-case.sh", owner.Scope, path]);

    protected override Task CreateAsync(Guest guest, ServerCase[] cases) => Task.CompletedTask;

    protected override Task DropAsync(Guest guest, ServerCase[] cases) => Task.CompletedTask;

    private static Release CreateRelease(string version, string programs) =>
        Etcdctl.Release(version, programs).WithVariable("ETCD_ENABLE_V2", "true").WithVariable("ETCD_BCRYPT_COST", "4");
}
