using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Mysql;

/// <summary>A committed switch, with what both servers have returned in its pause.</summary>
public sealed record ComparedSwitch(Cutover Cutover, string[] Source, string[] Target)
{
    public string Plan => Cutover["check"].LastLine;

    public void AssertSame()
    {
        Assert.NotEmpty(Source);
        Assert.Equal(Source, Target);
    }
}

/// <summary>Takes a batch's cases through further kinds of switch, and compares the two versions directly.</summary>
public abstract class DifferentialStory(string batch) : MysqlStory
{
    private readonly ServerCase[] _cases = [.. ServerCase.Find("mysql", batch).Where(each => each.IsSwitched)];

    /// <summary>Reads what the story has beside the cases.</summary>
    protected abstract string Query { get; }

    /// <summary>Starts release 1.0 with the cases and the story's own script.</summary>
    protected async Task StartWithDataAsync(Release release)
    {
        await Application.StartAsync(release);
        await Old.SqlAsync(string.Concat(_cases.Select(each => $"CREATE DATABASE {each.Scope};")));
        await RunCasesAsync(Old, "setup");
        await Old.LoadAsync($"{batch}-differential.sql");
    }

    /// <summary>Switches, changes the source after the pre-copy, and records a <see cref="ComparedSwitch"/>.</summary>
    protected async Task SwitchAsync(string name, string to, string changes)
    {
        Cutover cutover = Application.BeginCutover(to);
        await cutover.RunAsync("check", "precopy");
        Assert.True(Readiness.Of(await cutover.RunAsync("waiting")).Ready, cutover["waiting"].Text);
        await RunCasesAsync(cutover.Source, "during");
        await cutover.Source.SqlAsync($"SET GLOBAL max_connections = @@max_connections + 1; {changes}");
        await cutover.RunAsync("deactivate", "final", "verify");
        string[][] responses = await Task.WhenAll(ReadAsync(cutover.Source), ReadAsync(cutover.Target));
        await cutover.CommitAsync();
        Record(name, new ComparedSwitch(cutover, responses[0], responses[1]));
    }

    private async Task<string[]> ReadAsync(Guest guest) =>
        [.. await RunCasesAsync(guest, "read"), .. await guest.SqlAsync(Query)];

    private async Task<List<string>> RunCasesAsync(Guest guest, string step)
    {
        List<string> lines = [];
        foreach (ServerCase each in _cases)
        {
            if (each.Script(step) is string path)
                lines.AddRange((await RecipeBatch.RunAsync(guest, each, path)).Require($"{step} of {each.Name}").Lines);
        }
        return lines;
    }
}
