using System.Net;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Tools;

namespace VersionManager.DataPath.Fencing;

/// <summary>Drops the payload that clients send to a guest, while responses and acknowledgments pass. TCP retransmits it if the
/// connection outlasts the block.</summary>
internal sealed class RequestBlock(RouterContext context, FlowCache? cache, int link) : IDisposable
{
    private readonly HashSet<ClientConnection> _blocked = [];

    /// <summary>Blocks connections until disposal, or for <paramref name="timeout"/> if the daemon dies.</summary>
    public void Add(IEnumerable<ClientConnection> connections, TimeSpan timeout)
    {
        ClientConnection[] added = [.. connections.Where(_blocked.Add)];
        foreach (ClientConnection connection in added)
            if (connection.Cached is { } cached)
                cache?.BlockPayload(link, cached, timeout);
        Run(HoldScript.Block(Tracked(added), timeout));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (ClientConnection connection in _blocked)
            if (connection.Cached is { } cached)
                cache?.UnblockPayload(link, cached);
        Run(HoldScript.Unblock(Tracked(_blocked)));
        _blocked.Clear();
    }

    private static (IPEndPoint, IPEndPoint)[] Tracked(IEnumerable<ClientConnection> connections) =>
        [
            .. from connection in connections
            where connection.Cached is null
            select (connection.TranslatedClient, connection.Guest),
        ];

    private void Run(string script)
    {
        try
        {
            if (script.Length > 0)
                context.Options.Tools.Nft.Check(script);
        }
        catch (ToolException error)
        {
            // The firewall was flushed. Busy connections are then cut when the grace period ends.
            context.Log.SetsNotUpdated(error);
        }
    }
}
