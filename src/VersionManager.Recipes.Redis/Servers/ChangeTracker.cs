using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Servers;

/// <summary>
/// Collects the names of the keys that change in a server, with CLIENT TRACKING, which needs no setting. The server does not
/// tell their database, and reports neither SWAPDB nor changes to a stream's groups and ids.
/// </summary>
internal sealed class ChangeTracker : IDisposable
{
    private const long MostBytes = 24 << 20;
    private readonly Connection _connection;
    private readonly Lock _lock = new();
    private HashSet<string>? _names = [];
    private long _bytes;

    /// <exception cref="HookException">The server refuses.</exception>
    public ChangeTracker(Server server)
    {
        _connection = server.Dial() ?? throw new HookException($"Lost the connection to {server.Label}.");
        // With RESP3 there is no subscription, for which the user might lack the permission.
        if (server.Password.Length > 0)
            Call("AUTH", server.Options.User, server.Password);
        Call("HELLO", "3");
        // The name only keeps it out of a plan's list of clients, so a refusal does not matter.
        _connection.Queue(["CLIENT", "SETNAME", "vmproxy-tracker"]);
        _connection.ReadResponse(Verbatim.All);
        Call("CLIENT", "TRACKING", "ON", "BCAST");
        new Thread(() =>
        {
            while (Collect())
                Thread.Sleep(50);
        })
        {
            IsBackground = true,
        }.Start();

        void Call(params string[] command)
        {
            _connection.Queue(command);
            if (_connection.ReadResponse(Verbatim.All).Error is not string error)
                return;
            _connection.Dispose();
            throw new HookException($"{command[0]} failed on {server.Label}: {error}");
        }
    }

    /// <summary>The names since the last call. Null once they are unknown: after a flush, a disconnection or too many.</summary>
    public IReadOnlyCollection<string>? Take()
    {
        lock (_lock)
        {
            // The server reports at the end of a round of commands, and so possibly just after the first response.
            if (!Collect() || !Collect())
                return null;
            (HashSet<string>? names, _names, _bytes) = (_names, [], 0);
            return names;
        }
    }

    public void Dispose()
    {
        _connection.Dispose();
        lock (_lock)
            _names = null;
    }

    // Asking also keeps the connection from the server's idle timeout.
    private bool Collect()
    {
        lock (_lock)
        {
            try
            {
                if (_names is not null && ReadUntilPong(_names))
                    return true;
            }
            catch (Exception error) when (error is HookException or ObjectDisposedException)
            {
                // The verifier then compares all keys again.
            }
            Dispose();
            return false;
        }
    }

    private bool ReadUntilPong(HashSet<string> names)
    {
        _connection.Queue("PING");
        while (_connection.ReadResponse(Verbatim.All) is { Kind: '>' } message)
        {
            if (message[1].Children is not Response[] keys)
                return false;
            foreach (Response key in keys)
                _bytes += names.Add(key.Text!) ? 64 + 2 * key.Text!.Length : 0;
        }
        return _bytes <= MostBytes;
    }
}
