using System.Runtime.ExceptionServices;
using System.Text.RegularExpressions;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>A class fixture that takes servers through one story, and records what its tests then assert.</summary>
public abstract class PostgresqlStory : IAsyncLifetime
{
    private readonly Dictionary<string, Output> _records = [];
    private ExceptionDispatchInfo? _failure;

    protected Application Application { get; private set; } = null!;

    protected virtual int Nodes => 1;

    protected Guest Active => Application.Active;

    protected Guest Older => Application["1.0"];

    protected Guest Newer => Application["2.0"];

    /// <summary>A record. If the story did not get that far, this throws what stopped it.</summary>
    public Output this[string name]
    {
        get
        {
            if (!_records.ContainsKey(name))
                _failure?.Throw();
            return _records[name];
        }
    }

    public async ValueTask InitializeAsync()
    {
        await using var application = new Application(Nodes);
        Application = application;
        try
        {
            await PlayAsync();
        }
        // Unlike a fixture, a test can be skipped.
        catch (Exception error)
        {
            _failure = ExceptionDispatchInfo.Capture(error);
        }
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Asserts that a record has exactly these lines.</summary>
    public void AssertLines(string name, params string[] lines) =>
        Assert.Equal(string.Join('\n', lines), this[name].Text.TrimEnd('\n'));

    public void AssertContains(string name, params string[] parts)
    {
        string text = this[name].Text;
        foreach (string part in parts)
            Assert.True(text.Contains(part, StringComparison.Ordinal), $"No '{part}' in: {text}");
    }

    /// <summary>Asserts that a recorded command has failed, and has printed these texts.</summary>
    public void AssertFailed(string name, params string[] parts)
    {
        Assert.True(this[name].ExitCode != 0, $"It succeeded: {this[name].Text}");
        AssertContains(name, parts);
    }

    /// <summary>Asserts that a recorded hook has reported a finding with these texts.</summary>
    public void AssertFinding(string name, string id, params string[] parts) =>
        Assert.True(
            this[name].Findings.Any(found => found.Id == id && parts.All(found.Message.Contains)),
            $"No {id} with '{string.Join("', '", parts)}' in: {this[name].Text}"
        );

    protected abstract Task PlayAsync();

    /// <summary>Starts 1.0 and 2.0 with the usual servers.</summary>
    protected Task StartAsync(Func<Release, Release>? configure = null)
    {
        configure ??= release => release;
        return Application.StartWithQuickLoginAsync(
            configure(Psql.Release("1.0", Programs.Older)),
            configure(Psql.Release("2.0", Programs.NewerOrDebian))
        );
    }

    /// <summary>The command that a recorded finding has printed between two texts.</summary>
    protected string PrintedCommand(string name, string id, string before = "run ", string after = ")")
    {
        AssertFinding(name, id, before, after);
        string message = this[name].Findings.First(found => found.Id == id).Message;
        return Regex.Match(message, $".*{Regex.Escape(before)}(.+){Regex.Escape(after)}").Groups[1].Value;
    }

    protected void Record(string name, Output output) => _records.Add(name, output);

    protected void Record(string name, params IEnumerable<string> lines) => Record(name, new Output(0, string.Join('\n', lines)));

    /// <summary>Records the output of a script in the active version, even if it fails.</summary>
    protected async Task RecordSqlAsync(string name, string script) => Record(name, await Active.TrySqlAsync(script));

    /// <summary>Records the output of the hook that aborts a switch.</summary>
    protected async Task RecordAbortAsync(string name, string version)
    {
        CommandException error = await Assert.ThrowsAsync<CommandException>(() => Application.SwitchAsync(version));
        Record(name, error.Output);
    }

    /// <summary>Switches, and stops the story unless the copy has used the method that it is meant to test.</summary>
    /// <param name="version">The target.</param>
    /// <param name="method">The expected method.</param>
    /// <param name="duringCopy">A script for the source, after the pre-copy.</param>
    protected async Task<Cutover> SwitchAsync(string version, CopyMethod method, string? duringCopy = null)
    {
        Cutover cutover = await Application.SwitchAsync(version, duringCopy is null ? null : () => Active.SqlAsync(duringCopy));
        Assert.True(cutover.Method() == method, $"The copy to {version} was not {method}: {cutover["precopy"].Text}");
        return cutover;
    }

    /// <summary>Calls the procedure write, and records the tables and sequences that a switch then changes.</summary>
    protected async Task RecordLostContentsAsync(string name, string version, CopyMethod method)
    {
        string[] before = await Active.SqlAsync(
            $"SET client_min_messages = warning; CALL write();{Psql.Include("contents.sql")}"
        );
        Assert.True(before.Length > 5, string.Join('\n', before));
        await SwitchAsync(version, method);
        string[] after = await Active.SqlAsync(Psql.Include("contents.sql"));
        // pg_cron goes on writing its history.
        Record(name, before.Except(after).Where(line => line.Split('|')[0] is not ("cron.job_run_details" or "cron.runid_seq")));
    }

    /// <summary>Records the follow hook's first report that has a text.</summary>
    protected async Task RecordReportAsync(string name, string text)
    {
        Readiness report = await Application.FollowUntilAsync(each => each.Message.Contains(text, StringComparison.Ordinal));
        Record(name, $"Ready: {report.Ready}", $"Stalled: {report.Stalled}", report.Message);
    }
}
