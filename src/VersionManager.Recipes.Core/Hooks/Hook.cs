using System.Collections;
using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Hooks;

/// <summary>
/// One run of a hook: its variables, and the lines that it prints for the daemon. See docs/reference/cutover-hooks.md.
/// </summary>
public sealed class Hook(IReadOnlyDictionary<string, string> variables, TextWriter output)
{
    [ThreadStatic]
    private static string? s_activityOfThread;

    private readonly TextWriter _output = TextWriter.Synchronized(output);

    public IReadOnlyDictionary<string, string> Variables => variables;

    /// <summary>In a host phase, the fields of the request or plan, and of the import that an export ends.</summary>
    public HostPlan Plan => new(Variables: variables);

    /// <summary>In an export, whether the version is the one that was imported.</summary>
    public bool IsImportedVersion => this["VM_ORIGIN_VERSION"] is string imported && imported == this["VM_VERSION"];

    /// <summary>Whether the operator has asked the follow hook to compare all data now.</summary>
    public bool ComparesEverything => this["VM_COMPARE"] is not null;

    /// <summary>What the operator has accepted: for this command, and in the application's settings or release.</summary>
    public Consent Consent => Consent.Parse($"{this["VM_ACCEPT"]},{this[Consent.Setting]}");

    /// <summary>What the hook is doing. The message of a failure starts with it.</summary>
    public string? Activity
    {
        get;
        set => field = s_activityOfThread = value;
    }

    /// <summary>What threatens a replication that may still work. <see cref="Readiness"/> reports it as an alert.</summary>
    public string? FollowWarning { get; set; }

    public PreparedConnections Prepared { get; private init; } = new();

    /// <summary>A variable, or null if it is absent or empty.</summary>
    public string? this[string name] => variables.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    public static Hook OfThisProcess(TextWriter output) =>
        new(
            Environment
                .GetEnvironmentVariables()
                .Cast<DictionaryEntry>()
                .ToDictionary(entry => (string)entry.Key, entry => (string?)entry.Value ?? ""),
            output
        );

    /// <summary>Whether an exception comes from the surroundings rather than from a defect of this program.</summary>
    public static bool IsExpected(Exception error) => error is HookException or IOException or UnauthorizedAccessException;

    public Hook With(string name, string value) => With(new Dictionary<string, string>(variables) { [name] = value });

    public Hook With(IReadOnlyDictionary<string, string> replacement) => new(replacement, _output) { Prepared = Prepared };

    public string Require(string name) => this[name] ?? throw new HookException($"{name} is not set. The daemon runs this hook.");

    public void Print(string line) => _output.WriteLine(line);

    public void Warn(string message) => Print($"warning: {OneLine(message)}");

    /// <summary>Starts an activity and reports it.</summary>
    public void Begin(double fraction, string activity)
    {
        Activity = activity;
        Progress(fraction, activity);
    }

    /// <summary>Like <see cref="Concurrently.ForEach"/>. After a failure, the activity is the failed item's.</summary>
    public void ForEach<T>(IReadOnlyList<T> items, int limit, Action<T> action)
    {
        string? before = Activity;
        ConcurrentDictionary<Exception, string?> failed = new();
        try
        {
            Concurrently.ForEach(items, limit, item =>
            {
                s_activityOfThread = before;
                try
                {
                    action(item);
                }
                catch (Exception error)
                {
                    failed[error] = s_activityOfThread;
                    throw;
                }
            });
        }
        catch (Exception error)
        {
            Activity = failed.GetValueOrDefault(error);
            throw;
        }
    }

    public void Progress(double fraction, string message, long? lagBytes = null) =>
        Report(new JsonObject { ["progress"] = Math.Round(fraction, 3) }, message, lagBytes);

    /// <summary>Reports how far <see cref="Activity"/> has got. vmcompose shows only the activity, and that once.</summary>
    public void ProgressOfActivity(double fraction, string detail) =>
        Report(new JsonObject { ["progress"] = Math.Round(fraction, 3), ["activity"] = Activity }, $"{Activity}: {detail}", null);

    /// <summary>The result of the follow hook. Operators get the message of a stalled copy as a warning.</summary>
    public void Readiness(bool isReady, string message, long? lagBytes = null, bool isStalled = false, bool needsRebuild = false)
    {
        var report = new JsonObject { ["ready"] = isReady && !isStalled };
        if (isStalled)
            report["stalled"] = true;
        if (needsRebuild)
            report["needsRebuild"] = true;
        if (FollowWarning is not null)
            report["warning"] = OneLine(FollowWarning);
        Report(report, message, lagBytes);
    }

    /// <summary>Reports a comparison, also one that is about to fail the hook. A run's last report replaces its others.</summary>
    public void Report(Evidence evidence) =>
        Report(new JsonObject { ["verification"] = evidence.ToJson() }, $"Compared {evidence.Method}", null);

    /// <summary>Lists the source's open connections for a plan.</summary>
    public void Report(IEnumerable<Client> clients)
    {
        foreach (string line in Client.Lines(clients))
            Print(line);
    }

    /// <summary>Returns the exit status. After a failure the last line is its cause, which operators see.</summary>
    public int Run(Func<int> body)
    {
        try
        {
            return body();
        }
        catch (Exception error)
        {
            if (!IsExpected(error) || error.InnerException is not null)
                Print(IsExpected(error) ? error.InnerException!.Message : error.ToString());
            Print(OneLine(Activity is null ? error.Message : $"{Activity}: {error.Message}"));
            return 1;
        }
    }

    public static string OneLine(string text) => string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c));

    private void Report(JsonObject line, string message, long? lagBytes)
    {
        line["message"] = OneLine(message);
        if (lagBytes is long lag)
            line["lagBytes"] = lag;
        Print(line.ToJsonString());
    }
}
