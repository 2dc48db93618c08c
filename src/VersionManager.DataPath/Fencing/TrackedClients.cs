using System.Net;
using VersionManager.Contracts;
using VersionManager.Kernel.Netlink;

namespace VersionManager.DataPath.Fencing;

/// <summary>Follows the connection tracking entries of a guest's clients through the kernel's events, because reading even an
/// empty table takes about 10 ms. If events are missing, it reads the table after all.</summary>
internal sealed class TrackedClients(GuestClients clients) : IDisposable
{
    // Beyond this, single lookups are slower than reading the table.
    private const int MaximalEntries = 4096;

    private readonly ConntrackEvents _events = new();
    private readonly Dictionary<(TransportProtocol, IPEndPoint From, IPEndPoint To), ConntrackEntry> _entries = [];
    private bool _isComplete;

    /// <summary>Reads and returns the existing entries.</summary>
    public ConntrackEntry[] Start()
    {
        ConntrackEntry[] existing = clients.ReadTracked();
        _isComplete = true;
        Array.ForEach(existing, Add);
        return existing;
    }

    /// <summary>Processes the queued events.</summary>
    public void Read()
    {
        while (_isComplete && _events.Next() is { } entry)
            if (clients.IsClient(entry))
                Add(entry);
        _isComplete &= _events.IsComplete;
    }

    /// <summary>Stops trusting the events if they missed an open connection. Firewall rules can suppress them.</summary>
    public void Verify(IEnumerable<ClientConnection> open)
    {
        Read();
        _isComplete &= open.All(connection =>
            connection.Cached is not null
            || _entries.ContainsKey((TransportProtocol.Tcp, connection.Guest, connection.TranslatedClient))
        );
    }

    /// <summary>Updates the entries, and forgets those that have ended.</summary>
    public void Refresh()
    {
        Read();
        ConntrackEntry[] known = _isComplete ? [.. _entries.Values] : [];
        _entries.Clear();
        foreach (ConntrackEntry entry in known)
            if (entry.Reload() is { } current && clients.IsClient(current))
                Add(current);
    }

    /// <summary>The same as <see cref="GuestClients.ReadTracked"/>.</summary>
    public ConntrackEntry[] Current()
    {
        Refresh();
        return _isComplete ? [.. _entries.Values] : clients.ReadTracked();
    }

    /// <inheritdoc/>
    public void Dispose() => _events.Dispose();

    // The reply direction is unique across connection tracking zones.
    private void Add(ConntrackEntry entry)
    {
        _entries[(entry.Protocol, entry.Reply.From, entry.Reply.To)] = entry;
        _isComplete &= _entries.Count <= MaximalEntries;
    }
}
