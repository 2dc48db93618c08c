using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>Tells which keys of a server have changed. Only a supervising process keeps track of that between hooks.</summary>
internal sealed class Changes(Server server) : IDisposable
{
    private static readonly string[] GroupCommands =
    [
        "xreadgroup",
        "xack",
        "xnack",
        "xclaim",
        "xautoclaim",
        "xgroup",
        "xsetid",
        "xdelex",
    ];
    private readonly StateFolder _own = server.Options.Own;
    private ChangeTracker? _local;

    private Hook Variables => server.Options.Hook.With("argument", $"{server.IsOwn}");

    /// <exception cref="HookException">The server refuses.</exception>
    public void Start()
    {
        Dispose();
        if (_own.IsSupervised)
            _own.Ask(Request.TrackChanges, Variables);
        else
            _local = new ChangeTracker(server);
    }

    /// <summary>The names since the last call, or null if they are unknown.</summary>
    public IReadOnlyCollection<string>? Take()
    {
        try
        {
            return _own.IsSupervised ? Array.ConvertAll(_own.Ask(Request.TakeChanges, Variables), Words.Unquote) : _local?.Take();
        }
        catch (HookException)
        {
            return null;
        }
    }

    /// <summary>Texts that change with each command that tracking does not report.</summary>
    public (string Swaps, string Groups) Counters()
    {
        string[] lines = server.Call("INFO", "commandstats")[0].Split('\n');
        return (Calls("swapdb"), Calls(GroupCommands));

        string Calls(params string[] commands) =>
            string.Join(
                ' ',
                lines
                    .Where(line => line.StartsWith("cmdstat_", StringComparison.Ordinal))
                    .Where(line => commands.Any(name => line.AsSpan("cmdstat_".Length).StartsWith(name)))
                    .Select(line => line.Split(',')[0])
                    .Order(StringComparer.Ordinal)
            );
    }

    public void Dispose() => _local?.Dispose();
}
