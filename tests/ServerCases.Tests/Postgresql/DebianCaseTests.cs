using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Postgresql;

[Trait(Servers.Trait, Servers.Debian)]
public sealed class DebianCaseTests(DebianBatch batch) : CaseTests<DebianBatch>(batch);

/// <summary>Debian's server on both sides.</summary>
public sealed class DebianBatch : PostgresqlBatch
{
    public override string Name => "debian";

    protected override Release Newer => Psql.Release("2.0", Servers.DebianPostgresql);
}
