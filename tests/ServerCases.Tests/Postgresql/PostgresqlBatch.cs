using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>Runs the cases with psql, each in a database of its own.</summary>
public abstract class PostgresqlBatch : CaseBatch
{
    public override string Recipe => "postgresql";

    protected override Release Older => Psql.Release("1.0", Servers.DebianPostgresql);

    protected override Task<Output> RunScriptAsync(Guest guest, ServerCase owner, string path) =>
        guest.TrySqlAsync($"\\include {path}", owner.Scope);

    protected override Task CreateAsync(Guest guest, ServerCase[] cases) =>
        guest.SqlAsync(string.Concat(cases.Select(each => $"CREATE DATABASE {each.Scope};")));

    protected override Task DropAsync(Guest guest, ServerCase[] cases) =>
        guest.SqlAsync(string.Concat(cases.Select(each => $"DROP DATABASE {each.Scope};")));
}
