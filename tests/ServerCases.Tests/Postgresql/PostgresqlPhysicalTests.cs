using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Postgresql;

public sealed class PostgresqlPhysicalTests(PhysicalBatch batch) : CaseTests<PhysicalBatch>(batch);

/// <summary>pg_upgrade, and a rollback after reverse replication.</summary>
public sealed class PhysicalBatch() : PostgresqlBatch(CopyMethod.Physical, CopyMethod.Followed)
{
    public override string Name => "physical";

    protected override Release Configure(Release release) =>
        base.Configure(release).WithVariable("POSTGRES_COPY_METHOD", "physical");
}
