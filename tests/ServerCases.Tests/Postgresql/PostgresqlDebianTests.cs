using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Postgresql;

[Trait(Servers.Trait, Servers.Debian)]
public sealed class PostgresqlDebianTests(DebianBatch batch) : CaseTests<DebianBatch>(batch);

/// <summary>Debian's server on both sides, with the recipe's defaults.</summary>
public sealed class DebianBatch() : PostgresqlBatch(CopyMethod.Logical, CopyMethod.Followed)
{
    public override string Name => "debian";

    protected override string OlderPrograms => Servers.DebianPostgresql;

    protected override string NewerPrograms => Servers.DebianPostgresql;
}
