using System.Runtime.ExceptionServices;

namespace VersionManager.ServerCases.Etcd;

/// <summary>Takes three members through cutovers, and records what it sees. Each test asserts on one record.</summary>
public abstract class ClusterStory : IAsyncLifetime
{
    private readonly Dictionary<string, string[]> _records = [];
    private ExceptionDispatchInfo? _failure;

    protected Application Application { get; } = new(nodes: 3);

    /// <summary>The active version's guests.</summary>
    protected Guest[] Members => Application.GuestsOf(Application.ActiveVersion);

    /// <summary>A record. If the story has failed before it, this throws that failure.</summary>
    public string[] this[string name]
    {
        get
        {
            if (!_records.ContainsKey(name))
                _failure?.Throw();
            return _records[name];
        }
        protected set => _records.Add(name, value);
    }

    public async ValueTask InitializeAsync()
    {
        try
        {
            await Application.StartAsync(
                Etcdctl.Release("1.0", Etcdctl.Oldest, Application.Members),
                Etcdctl.Release("2.0", Etcdctl.Debian, Application.Members)
            );
            await PlayAsync();
        }
        // The tests of the earlier records still have their results.
        catch (Exception error)
        {
            _failure = ExceptionDispatchInfo.Capture(error);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Application.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected abstract Task PlayAsync();

    /// <summary>A key's value on each member.</summary>
    protected Task<string[]> GetAsync(string key) => Task.WhenAll(Members.Select(guest => guest.GetAsync(key)));
}
