using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Postgresql;

public sealed class PostgresqlLogicalTests(LogicalBatch batch) : CaseTests<LogicalBatch>(batch);

/// <summary>A dump and restore in both directions.</summary>
public sealed class LogicalBatch() : PostgresqlBatch(CopyMethod.Logical, CopyMethod.Logical)
{
    public override string Name => "logical";

    protected override Release Configure(Release release) =>
        base.Configure(release)
            .WithVariable("POSTGRES_COPY_METHOD", "logical")
            .WithVariable("POSTGRES_REVERSE_REPLICATION", "no")
            .WithLines("pg_hba.conf", "\uFEFFhost all all all scram-sha-256\r");
}
