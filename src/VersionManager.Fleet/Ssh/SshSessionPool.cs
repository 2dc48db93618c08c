using Renci.SshNet;
using Renci.SshNet.Common;

namespace VersionManager.Fleet.Ssh;

/// <summary>Runs commands as sessions of one SSH connection, and logs in again when the server allows no more sessions on it
/// (MaxSessions in sshd_config).</summary>
/// <remarks>Waiting for a free session would deadlock: a session that follows a log, or an idle HTTP connection, never
/// ends.</remarks>
internal sealed class SshSessionPool : IDisposable
{
    // The control API uses up to 8 sessions, and an installation one or two more.
    private const int MaximalConnections = 16;

    private readonly object _gate = new();
    private readonly SshHostSettings _settings;
    private readonly SshClient _first;
    private readonly Func<CancellationToken, Task<SshClient>> _connect;
    private readonly List<Connection> _connections;

    // Logins run one at a time, because sshd drops some of those that arrive together (MaxStartups).
    private readonly SemaphoreSlim _loggingIn = new(1);
    private int _sessionLimit = int.MaxValue;
    private volatile bool _disposed;

    /// <param name="settings">The host's settings, for messages.</param>
    /// <param name="first">The open connection. The pool is connected for as long as this one is.</param>
    /// <param name="connect">Opens another connection to the host.</param>
    public SshSessionPool(SshHostSettings settings, SshClient first, Func<CancellationToken, Task<SshClient>> connect)
    {
        _settings = settings;
        _first = first;
        _connect = connect;
        _connections = [new Connection(first)];
    }

    public bool IsConnected => !_disposed && _first.IsConnected;

    /// <summary>Whether an exception is the server's refusal to open a session. SSH.NET has no type for it.</summary>
    public static bool IsRefusal(Exception error) => error.GetType() == typeof(SshException);

    /// <summary>Starts a command line of a POSIX shell. Disposing of the stream frees its session.</summary>
    /// <exception cref="SshException">The connection broke.</exception>
    /// <exception cref="NodeException">The server allows no session, or a further login failed.</exception>
    public async Task<SshExecStream> OpenAsync(string commandLine, CancellationToken cancellation)
    {
        HashSet<Connection> refused = [];
        while (true)
        {
            (Connection connection, bool isNew) = Reserve(refused) is { } free
                ? (free, false)
                : await AddAsync(refused, cancellation).ConfigureAwait(false);
            try
            {
                SshExecStream stream = await SshExecStream
                    .OpenAsync(connection.Client, commandLine, cancellation)
                    .ConfigureAwait(false);
                stream.Closed = () => Release(connection, stream);
                lock (_gate)
                    connection.Running.Add(stream);
                return stream;
            }
            catch (Exception error)
            {
                Release(connection, stream: null);
                if (!IsRefusal(error))
                    throw;
                lock (_gate)
                {
                    if (isNew && connection.Reserved == 0)
                    {
                        _connections.Remove(connection);
                        connection.Client.Dispose();
                        throw NoSession();
                    }
                    _sessionLimit = Math.Max(1, connection.Running.Count);
                }
                refused.Add(connection);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Connection[] connections;
        SshExecStream[] streams;
        lock (_gate)
        {
            _disposed = true;
            connections = [.. _connections];
            streams = [.. _connections.SelectMany(connection => connection.Running)];
            _connections.Clear();
        }
        foreach (Connection connection in connections)
            connection.Client.Dispose();
        // SSH.NET does not end the commands of a connection that it closes itself, so their readers would wait forever.
        foreach (SshExecStream stream in streams)
            stream.Dispose();
    }

    private Connection? Reserve(HashSet<Connection> refused)
    {
        lock (_gate)
        {
            if (!IsConnected)
                throw new SshConnectionException("it was closed");
            foreach (Connection broken in _connections.Skip(1).Where(c => !c.Client.IsConnected).ToList())
            {
                _connections.Remove(broken);
                broken.Client.Dispose();
            }
            Connection? free = _connections.Find(c => c.Reserved < _sessionLimit && !refused.Contains(c));
            free?.Reserved += 1;
            return free;
        }
    }

    private void Release(Connection connection, SshExecStream? stream)
    {
        lock (_gate)
        {
            connection.Reserved--;
            if (stream is not null)
                connection.Running.Remove(stream);
        }
    }

    private async Task<(Connection Connection, bool IsNew)> AddAsync(HashSet<Connection> refused, CancellationToken cancellation)
    {
        await _loggingIn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            if (Reserve(refused) is { } free)
                return (free, false);
            if (_connections.Count >= MaximalConnections)
                throw NoSession();
            Connection added = new(await _connect(cancellation).ConfigureAwait(false)) { Reserved = 1 };
            lock (_gate)
            {
                if (!_disposed)
                {
                    _connections.Add(added);
                    return (added, true);
                }
            }
            added.Client.Dispose();
            throw new SshConnectionException("it was closed");
        }
        finally
        {
            _loggingIn.Release();
        }
    }

    private NodeException NoSession() =>
        NodeErrorKind.PermissionDenied.At(
            _settings.Alias,
            $"the SSH server refuses to open a session for '{_settings.User}'. " + "Raise MaxSessions in its sshd_config."
        );

    private sealed class Connection(SshClient client)
    {
        public SshClient Client => client;

        /// <summary>The sessions that are running or being opened.</summary>
        public int Reserved { get; set; }

        public HashSet<SshExecStream> Running { get; } = [];
    }
}
