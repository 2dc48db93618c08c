using System.Runtime.ExceptionServices;

namespace VersionManager.ServerCases.Mysql;

/// <summary>A class fixture that plays steps on one set of servers, and records their results for the tests.</summary>
public abstract class MysqlStory(int nodes = 1) : IAsyncLifetime
{
    private readonly Dictionary<string, object> _records = [];
    private ExceptionDispatchInfo? _failure;

    protected Application Application { get; } = new(nodes);

    protected Guest Old => Application["1.0"];

    protected Guest New => Application["2.0"];

    /// <summary>A recorded text, or recorded lines as one text.</summary>
    public string this[string name] => Get<object>(name) is string[] lines ? string.Join('\n', lines) : Get<string>(name);

    /// <summary>Returns a record, or throws what has stopped the story before it.</summary>
    public T Get<T>(string name)
    {
        if (!_records.ContainsKey(name))
            _failure?.Throw();
        return (T)_records[name];
    }

    public async ValueTask InitializeAsync()
    {
        try
        {
            await using (Application)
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

    protected abstract Task PlayAsync();

    protected void Record(string name, object value) => _records.Add(name, value);

    /// <summary>The last line of a program that has failed, or nothing.</summary>
    protected static string ErrorOf(Output output) => output.ExitCode == 0 ? "" : output.LastLine;

    /// <summary>Runs the follow hook until it has a verdict. One run compares for only a few seconds.</summary>
    protected Task<Readiness> FollowToVerdictAsync() => Application.FollowUntilAsync(report => report.Ready || report.Stalled);
}
