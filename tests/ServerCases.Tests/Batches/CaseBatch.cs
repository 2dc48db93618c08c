using System.Runtime.ExceptionServices;

namespace VersionManager.ServerCases.Batches;

/// <summary>
/// Takes all cases of a recipe through one switch and one rollback. A control server, which is never switched, runs the same
/// scripts and supplies the right answers. A subclass supplies the servers and their client.
/// </summary>
public abstract class CaseBatch : IAsyncLifetime
{
    private readonly Dictionary<string, List<string>> _problems = [];
    private ExceptionDispatchInfo? _failure;
    private ServerCase[] _cases = [];

    /// <summary>The folder in <c>cases</c>.</summary>
    public abstract string Recipe { get; }

    /// <summary>The name that a case's file <c>only</c> uses.</summary>
    public abstract string Name { get; }

    /// <summary>Release 1.0.</summary>
    protected abstract Release Older { get; }

    /// <summary>Release 2.0.</summary>
    protected abstract Release Newer { get; }

    public async ValueTask InitializeAsync()
    {
        _cases = ServerCase.Find(Recipe, Name);
        foreach (ServerCase each in _cases)
            _problems[each.Name] = [];
        try
        {
            if (_cases.Length > 0)
                await RunAsync();
        }
        // Unlike a fixture, a test can be skipped.
        catch (Exception error)
        {
            _failure = ExceptionDispatchInfo.Capture(error);
        }
    }

    /// <summary>Fails unless the case has had its expected result.</summary>
    public void AssertPassed(string name)
    {
        if (_problems[name].Count > 0)
            Assert.Fail(string.Join('\n', _problems[name]));
        _failure?.Throw();
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Runs a case's script with the server's own client, in the case's database.</summary>
    protected abstract Task<Output> RunScriptAsync(Guest guest, ServerCase owner, string path);

    /// <summary>Creates the cases' databases.</summary>
    protected abstract Task CreateAsync(Guest guest, ServerCase[] cases);

    /// <summary>Removes the databases of refused cases. Their <c>undo</c> scripts have removed everything else.</summary>
    protected abstract Task DropAsync(Guest guest, ServerCase[] cases);

    /// <summary>Starts releases. A subclass adds what its servers need before and after.</summary>
    protected virtual Task StartAsync(Application application, params Release[] releases) => application.StartAsync(releases);

    /// <summary>Waits until the rollback can take the path that the batch is meant to test.</summary>
    protected virtual Task PrepareRollbackAsync(Application application) => Task.CompletedTask;

    /// <summary>Checks that a switch has taken the path that the batch is meant to test.</summary>
    protected virtual Task CheckSwitchAsync(Cutover cutover) => Task.CompletedTask;

    private async Task RunAsync()
    {
        await using Application application = new(),
            control = new();
        await Task.WhenAll(StartAsync(application, Older, Newer), StartAsync(control, Older));
        await CheckRefusalsAsync(application, [.. _cases.Where(each => !each.IsSwitched)]);
        ServerCase[] cases = [.. _cases.Where(each => each.IsSwitched)];
        if (cases.Length == 0)
            return;
        await Task.WhenAll(CreateAsync(application.Active, cases), CreateAsync(control.Active, cases));
        await CompareAsync("setup", "at the start");
        foreach (string version in (string[])[Newer.Version, Older.Version])
        {
            if (version == Older.Version)
                await PrepareRollbackAsync(application);
            Cutover cutover = await application.SwitchAsync(version, () => CompareAsync("during", $"in the copy to {version}"));
            if (cutover.IsForward)
                ExpectFindings(cases, cutover["check"]);
            // These objects are small, so a repair would hide a fault that stops the switch of a large one.
            Assert.Empty(cutover.Verifications.SelectMany(verification => verification.Repaired));
            await CheckSwitchAsync(cutover);
            await CompareAsync("read", $"after the switch to {version}");
            await CompareAsync("after", $"in {version}");
            await application.RestartAsync(version);
            await CompareAsync("read", $"after a restart of {version}");
        }

        async Task CompareAsync(string step, string moment)
        {
            foreach (ServerCase each in cases)
            {
                Output[] outputs = await Task.WhenAll(
                    RunStepAsync(control.Active, each, step),
                    RunStepAsync(application.Active, each, step)
                );
                if (FindDifference(step, outputs[0], outputs[1]) is string problem)
                    _problems[each.Name].Add($"{step} {moment}: {problem}");
            }
        }
    }

    private async Task CheckRefusalsAsync(Application application, ServerCase[] cases)
    {
        if (cases.Length == 0)
            return;
        await CreateAsync(application.Active, cases);
        await RunAllAsync("setup");
        Output check = await application.CheckAsync(Newer.Version);
        ExpectFindings(cases, check with { Text = check.ExitCode == 0 ? "" : check.LastLine });
        await RunAllAsync("remedy");
        await ExpectRemediedAsync(application, [.. cases.Where(each => each.Script("remedy") is not null)]);
        await RunAllAsync("undo");
        await DropAsync(application.Active, cases);

        async Task RunAllAsync(string step)
        {
            foreach (ServerCase each in cases)
                (await RunStepAsync(application.Active, each, step)).Require($"{step} of {each.Name}");
        }
    }

    private async Task ExpectRemediedAsync(Application application, ServerCase[] cases)
    {
        if (cases.Length == 0)
            return;
        Output check = await application.CheckAsync(Newer.Version);
        Assert.True(check.ExitCode == 0 || (check with { Text = check.LastLine }).Findings.Any(), check.Text);
        foreach (ServerCase each in cases)
            _problems[each.Name]
                .AddRange(from finding in each.Findings where Reports(check, finding) select $"The remedy has left {finding}.");
    }

    private static bool Reports(Output check, (string Id, string Text) finding) =>
        check.Findings.Any(found => found.Id == finding.Id && found.Message.Contains(finding.Text, StringComparison.Ordinal));

    private async Task<Output> RunStepAsync(Guest guest, ServerCase owner, string step) =>
        owner.Script(step) is string path ? await RunScriptAsync(guest, owner, path) : new Output(0, "");

    private void ExpectFindings(ServerCase[] cases, Output check)
    {
        foreach (ServerCase each in cases)
        {
            _problems[each.Name]
                .AddRange(
                    from expected in each.Findings
                    where !Reports(check, expected)
                    select $"The check did not report {expected.Id} with '{expected.Text}', but: {check.Text}"
                );
        }
    }

    private static string? FindDifference(string step, Output expected, Output actual)
    {
        if (expected.ExitCode != 0)
            return $"the control server failed: {expected.Text}";
        if (actual.ExitCode != 0)
            return $"the switched server failed: {actual.Text}";
        if (step != "read")
            return null;
        if (expected.Lines.Length == 0)
            return "it printed nothing.";
        if (expected.Text == actual.Text)
            return null;
        int same = expected.Lines.Zip(actual.Lines).TakeWhile(pair => pair.First == pair.Second).Count();
        string? found = actual.Lines.ElementAtOrDefault(same);
        return $"line {same + 1} is\n  {found}\ninstead of\n  {expected.Lines.ElementAtOrDefault(same)}";
    }
}
