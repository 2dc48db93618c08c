using System.Collections.Concurrent;
using VersionManager.Fleet.Inventories;

namespace VersionManager.Fleet;

/// <summary>Hosts to connect to.</summary>
/// <param name="Hosts">The hosts, with unique names and full paths.</param>
/// <param name="Options">What they share. Each host supplies its own address, port, user and key files.</param>
internal sealed record ConnectRequest(IReadOnlyList<InventoryHost> Hosts, NodeConnectOptions Options)
{
    /// <summary>Whether the hosts define their names, whatever those meant earlier in the session.</summary>
    public bool IsInventory { get; init; }

    public bool IsTagged { get; init; }

    /// <summary>Whether the operator gave any of the options, which then replace an earlier inventory's.</summary>
    public bool HasOptions { get; init; }

    /// <summary>Whether open connections are replaced.</summary>
    public bool Force { get; init; }
}

/// <summary>Connects to hosts, and adds them to the session's fleet.</summary>
internal sealed class FleetConnector(ConnectRequest request)
{
    /// <summary>Returns the nodes and the failures, both in the order of the hosts.</summary>
    public async Task<SurveyResult<VmNode>> ConnectAsync(FleetWork work)
    {
        ListedNode[] nodes = [.. request.Hosts.Select(ListingOf)];
        // A single mistyped argument must not become a member of the fleet.
        bool isList = request.IsInventory || request.IsTagged || nodes.Length > 1;
        ConcurrentDictionary<string, VmNode> connections = [];
        ConcurrentDictionary<string, Exception> failures = [];
        await work.ForEachAsync(nodes, AddAsync, Fail).ConfigureAwait(false);
        string[] names = [.. nodes.Select(node => node.Name)];
        return new(
            [.. names.Where(connections.ContainsKey).Select(name => (new NodeReference(connections[name]), connections[name]))],
            [.. names.Where(failures.ContainsKey).Select(name => new NodeFailure(new NodeReference(name), failures[name]))]
        );

        async Task AddAsync(ListedNode node)
        {
            work.Output.Progress(node.Name, "Connecting");
            VmNode? earlier = NodeRegistry.Shared.Find(node.Name);
            VmNode connected = await ConnectAsync(node, work.Cancellation).ConfigureAwait(false);
            if (ReferenceEquals(connected, earlier))
                connected = await NodeRefresh
                    .TryOrReconnectAsync(connected, work.Output, work.Cancellation)
                    .ConfigureAwait(false);
            else
                await NodeRefresh.TryAsync(connected, work.Output, work.Cancellation).ConfigureAwait(false);
            connections[node.Name] = connected;
            KnownFleet.Learn(node.Name);
            work.Output.Done(node.Name);
        }

        void Fail(ListedNode node, Exception error)
        {
            if (isList && MayReplaceListing(node))
                NodeRegistry.Shared.Remember(node);
            work.Output.Done(node.Name);
            failures[node.Name] = error;
        }
    }

    private async Task<VmNode> ConnectAsync(ListedNode node, CancellationToken cancellation)
    {
        // Another runspace's attempt may have other options, or have begun while the host was down.
        await NodeRegistry.Shared.WaitForAttemptAsync(node.Name, cancellation).ConfigureAwait(false);
        bool differs = await DiffersAsync(node.Name, node.Options, cancellation).ConfigureAwait(false);
        bool hasNewPassword =
            NodeRegistry.Shared.Find(node.Name) is { } there
            && request.Options.SudoPassword?.IsSameAs(there.Options.SudoPassword) == false;
        // If this inventory's web1 is down, commands must not reach the previous inventory's web1 instead.
        if (differs && request.IsInventory)
            NodeRegistry.Shared.Disconnect(node.Name);
        VmNode connected = await NodeRegistry
            .Shared.ConnectAsync(node.Name, node.Options, request.Force || differs || hasNewPassword, cancellation)
            .ConfigureAwait(false);
        NodeRegistry.Shared.Remember(node with { Options = connected.Options });
        return connected;
    }

    // Only an inventory replaces a node's tags. The bare name of its host means that host, whatever DNS makes of the name.
    private ListedNode ListingOf(InventoryHost host)
    {
        if (request.IsInventory || NodeRegistry.Shared.FindListing(host.Name) is not { } known)
            return new ListedNode(host.Name, OptionsOf(host), host.Tags, IsFromInventory: request.IsInventory)
            {
                AdvertisedAddress = host.AdvertisedAddress,
            };
        bool isBare =
            host is { Alias: null, Port: null, User: null, KeyFiles: null, KnownHostsFiles: null } && !request.HasOptions;
        string[] tags = [.. known.Tags.Union(host.Tags, StringComparer.OrdinalIgnoreCase)];
        return isBare && known.IsFromInventory
            ? known with
            {
                Tags = tags,
                AdvertisedAddress = host.AdvertisedAddress ?? known.AdvertisedAddress,
                Options = known.Options with { SudoPassword = request.Options.SudoPassword ?? known.Options.SudoPassword },
            }
            : new ListedNode(host.Name, OptionsOf(host), tags, IsFromInventory: false)
            {
                AdvertisedAddress = host.AdvertisedAddress,
            };
    }

    // A failed attempt with other settings must not replace those of the inventory.
    private static bool MayReplaceListing(ListedNode failed) =>
        NodeRegistry.Shared.Find(failed.Name) is null
        && (failed.IsFromInventory || NodeRegistry.Shared.FindListing(failed.Name) is not { IsFromInventory: true });

    private NodeConnectOptions OptionsOf(InventoryHost host) =>
        request.Options with
        {
            Host = host.Host,
            Port = host.Port,
            UserName = host.User,
            KeyFiles = host.KeyFiles,
            KnownHostsFiles = host.KnownHostsFiles,
        };

    // The same name for another host or user is another node. Two SSH configurations may give a name to different hosts.
    private static async Task<bool> DiffersAsync(string name, NodeConnectOptions options, CancellationToken cancellation) =>
        NodeRegistry.Shared.Find(name) is VmNode there
        && (
            !there.IsAt(await options.ResolveAsync(name, cancellation).ConfigureAwait(false))
            || there.Options.Layout != options.Layout
        );
}
