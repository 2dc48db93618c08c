using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>The nodes that this process is connected to, by name.</summary>
internal sealed class NodeRegistry
{
    private readonly object _gate = new();
    private readonly Dictionary<string, Task<VmNode>> _nodes = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string> _lastAddresses = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, ListedNode> _listed = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The registry of the process: cmdlets in all runspaces share its connections.</summary>
    public static NodeRegistry Shared { get; } = new();

    /// <summary>Every node that is or was connected, by name.</summary>
    public IReadOnlyList<VmNode> Nodes
    {
        get
        {
            lock (_gate)
            {
                return
                [
                    .. _nodes
                        .Values.Where(t => t.Status == TaskStatus.RanToCompletion)
                        .Select(t => t.Result)
                        .SortedBy(n => n.Name),
                ];
            }
        }
    }

    /// <summary>The sorted names of all nodes, including listed ones that could not be connected.</summary>
    public IReadOnlyList<string> Names
    {
        get
        {
            lock (_gate)
                return Sorted(Nodes.Select(node => node.Name).Concat(_listed.Keys));
        }
    }

    /// <summary>The sorted tags of all nodes.</summary>
    public IReadOnlyList<string> Tags
    {
        get
        {
            lock (_gate)
                return Sorted(_listed.Values.SelectMany(node => node.Tags));
        }
    }

    /// <summary>The node of that name; null when there is none.</summary>
    public VmNode? Find(string name)
    {
        lock (_gate)
            return _nodes.GetValueOrDefault(name) is { IsCompletedSuccessfully: true } node ? node.Result : null;
    }

    public bool Contains(string name)
    {
        lock (_gate)
            return _listed.ContainsKey(name) || Find(name) is not null;
    }

    /// <summary>The options and tags that a node was last given; null if it is unknown.</summary>
    public ListedNode? FindListing(string name)
    {
        lock (_gate)
            return _listed.GetValueOrDefault(name);
    }

    public IReadOnlyList<string> TagsOf(string name) => FindListing(name)?.Tags ?? [];

    /// <summary>Keeps a node's options and tags until it is disconnected, however often connecting fails.</summary>
    public void Remember(ListedNode listed)
    {
        lock (_gate)
        {
            _listed[listed.Name] = listed;
            Find(listed.Name)?.Tags = listed.Tags;
        }
    }

    /// <summary>The address that a node last reported, even if reconnecting has failed since; null if it is unknown.</summary>
    public string? AddressOf(string name)
    {
        lock (_gate)
            return Find(name) is { } node ? node.IPAddress : _lastAddresses.GetValueOrDefault(name);
    }

    /// <summary>Another host that has a node's address; null where none is known. Virtual machines often have the same one in a
    /// network of their own.</summary>
    public VmNode? FindTwin(VmNode node) =>
        node.Id is null ? null : Nodes.FirstOrDefault(n => n.Id is not null && n.Id != node.Id && n.IPAddress == node.IPAddress);

    /// <summary>A node's warnings, with all connected nodes in the loops of its firewall advice.</summary>
    public IEnumerable<string> WarningsOf(VmNode node) =>
        node
            .Warnings.Select(warning => NodeLoop.Extend(warning, node.InterfaceAddress, Nodes.Select(each => each.IPAddress)))
            .Select(warning => NodeLoop.Extend(warning, node.IPv6Address, Nodes.Select(each => each.IPv6Address)));

    /// <summary>Waits for the end of an attempt to connect that is under way, whatever its result.</summary>
    public Task WaitForAttemptAsync(string name, CancellationToken cancellation)
    {
        lock (_gate)
            return _nodes.GetValueOrDefault(name) is { } attempt
                ? Task.WhenAny(attempt).WaitAsync(cancellation)
                : Task.CompletedTask;
    }

    /// <summary>Connects to a node, or returns its open connection. One that is replaced stays open until the new one is
    /// up.</summary>
    /// <param name="name">The node's name.</param>
    /// <param name="options">The options; null for those used before, or those of ssh_config.</param>
    /// <param name="anew">Whether an open connection is replaced.</param>
    /// <param name="cancellation">Cancels this caller's wait.</param>
    /// <exception cref="NodeException">The node cannot be connected to.</exception>
    public async Task<VmNode> ConnectAsync(string name, NodeConnectOptions? options, bool anew, CancellationToken cancellation)
    {
        Task<VmNode>? previous;
        Task<VmNode> current;
        bool shares;
        lock (_gate)
        {
            // Several cmdlets that connect to one node at once share the attempt.
            shares = _nodes.TryGetValue(name, out previous) && !anew && (!previous.IsCompleted || IsUsable(previous));
            if (shares)
            {
                current = previous!;
            }
            else
            {
                options ??= Find(name)?.Options ?? _listed.GetValueOrDefault(name)?.Options ?? new NodeConnectOptions();
                current = OpenAsync(name, options, cancellation);
                _nodes[name] = current;
            }
        }
        if (shares)
            return await current.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            VmNode node = await current.ConfigureAwait(false);
            Close(previous);
            return node;
        }
        catch (Exception)
        {
            PutBack(name, current, previous);
            throw;
        }
    }

    /// <summary>Ends the connection to a node, if there is one.</summary>
    public void Disconnect(string name)
    {
        Task<VmNode>? node;
        lock (_gate)
        {
            _lastAddresses.Remove(name);
            _listed.Remove(name);
            _nodes.Remove(name, out node);
        }
        Close(node);
    }

    /// <summary>Ends every connection.</summary>
    public void DisconnectAll()
    {
        foreach (string name in Names)
            Disconnect(name);
    }

    /// <summary>Makes the previous connection the node's again, after an attempt to replace it has failed.</summary>
    private void PutBack(string name, Task<VmNode> failed, Task<VmNode>? previous)
    {
        lock (_gate)
        {
            // Somebody else may have connected or disconnected the node meanwhile.
            if (_nodes.TryGetValue(name, out Task<VmNode>? there) && there == failed)
            {
                _nodes.Remove(name);
                if (previous is not null && IsUsable(previous))
                {
                    _nodes.Add(name, previous);
                    return;
                }
                if (previous is { IsCompletedSuccessfully: true } && previous.Result.IPAddress is { } address)
                    _lastAddresses[name] = address;
            }
        }
        Close(previous);
    }

    private static bool IsUsable(Task<VmNode> node) => node.Status == TaskStatus.RanToCompletion && node.Result.IsConnected;

    private static string[] Sorted(IEnumerable<string> names) =>
        [.. names.Distinct(StringComparer.OrdinalIgnoreCase).SortedBy(name => name)];

    private async Task<VmNode> OpenAsync(string name, NodeConnectOptions options, CancellationToken cancellation)
    {
        await Task.Yield();
        return new VmNode(await NodeConnection.OpenAsync(name, options, cancellation).ConfigureAwait(false), options)
        {
            Tags = TagsOf(name),
        };
    }

    private static void Close(Task<VmNode>? node)
    {
        if (node?.Status == TaskStatus.RanToCompletion)
            node.Result.Close();
    }
}
