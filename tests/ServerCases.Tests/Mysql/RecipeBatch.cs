using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Mysql;

/// <summary>Runs the cases of the mysql recipe, each in a database of its own, after a physical copy.</summary>
public abstract class RecipeBatch : CaseBatch
{
    public override string Recipe => "mysql";

    /// <summary>Runs a script, given by its path in the guest, in its case's database.</summary>
    public static async Task<Output> RunAsync(Guest guest, ServerCase owner, string path) =>
        await guest.TrySqlAsync($"USE {owner.Scope};\n{await File.ReadAllTextAsync(guest.PathOf(path))}");

    protected override Task<Output> RunScriptAsync(Guest guest, ServerCase owner, string path) => RunAsync(guest, owner, path);

    protected override Task CreateAsync(Guest guest, ServerCase[] cases) =>
        guest.SqlAsync(string.Concat(cases.Select(each => $"CREATE DATABASE {each.Scope};")));

    protected override Task DropAsync(Guest guest, ServerCase[] cases) =>
        guest.SqlAsync(string.Concat(cases.Select(each => $"DROP DATABASE {each.Scope};")));

    protected override Task StartAsync(Application application, params Release[] releases) =>
        application.StartInOrderAsync(releases);

    protected override Task CheckSwitchAsync(Cutover cutover)
    {
        if (cutover.IsForward)
            Assert.DoesNotContain(cutover["check"].Findings, finding => finding.Id == "CopyIsLogical");
        else
            CheckRollback(cutover);
        return Task.CompletedTask;
    }

    protected abstract void CheckRollback(Cutover cutover);
}
