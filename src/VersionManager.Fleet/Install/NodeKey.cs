using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using VersionManager.Contracts;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>The fleet that a host belongs to, before an installation.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="Fingerprint">The key that signed its certificate; null if it has had none, or if that record is damaged.</param>
/// <param name="NeedsCertificate">Whether it has none for the address that it is going to have.</param>
internal sealed record NodeKey(string Name, string? Fingerprint, bool NeedsCertificate)
{
    /// <summary>Whether it has lost a certificate.</summary>
    public bool IsLost { get; init; }

    /// <summary>Whether it has never been in a fleet.</summary>
    public bool IsKeyless => Fingerprint is null && !IsLost;

    /// <summary>Asks the daemon, or reads the state that a stopped or removed one has left. It changes nothing.</summary>
    /// <exception cref="NodeException">The node could not be examined.</exception>
    public static async Task<NodeKey> ReadAsync(VmNode node, NodeSettings? settings, CancellationToken cancellation)
    {
        try
        {
            await node.RefreshAsync(cancellation).ConfigureAwait(false);
            bool keepsAddress =
                settings is null
                || (
                    new NodeSettings(settings.Address).AreHeededBy(node.InterfaceAddress, null)
                    && settings.HasAdvertisedAddress(node)
                );
            if (node.FleetKeys is [string key, ..])
                return new(node.Name, key, NeedsCertificate: !keepsAddress);
        }
        catch (Exception error) when (error is NodeException or ProblemException && node.IsConnected) { }
        NodeFacts facts = await NodeFacts.ProbeSystemAsync(node.Connection, cancellation).ConfigureAwait(false);
        NodePreflight.RequireSystem(node.Name, facts);
        // The node's private key stays there.
        string file = ShellText.Quote(node.Connection.Layout.StateFolder + "/state/fleet.json"),
            stored =
                await new RemoteScript(node.Connection, facts, NodeErrorKind.InstallFailed)
                    .RunAsRootAsync("reading its fleet", $"[ ! -e {file} ] || sed '/PRIVATE KEY/d' {file}", cancellation)
                    .ConfigureAwait(false);
        return OfStored(node.Name, stored, mayMove: settings is { Address: not null } or { AdvertisedAddress: not null });
    }

    /// <summary>The connected nodes that have a key, except the temporary daemons of database upgrades.</summary>
    /// <param name="known">A fingerprint that is known to be no such daemon's.</param>
    /// <param name="work">The workflow.</param>
    public static async Task<NodeKey[]> ReadConnectedAsync(string? known, FleetWork work)
    {
        VmNode[] keyed = [.. NodeRegistry.Shared.Nodes.Where(node => node is { IsConnected: true, FleetKeys.Count: > 0 })];
        var probed = await work.AskAsync(
                from node in keyed
                where node.FleetKeys[0] != known
                select new NodeReference(node),
                (node, timeout) => NodeFacts.ProbeSystemAsync(node.Connection, timeout)
            )
            .ConfigureAwait(false);
        return
        [
            .. from node in keyed
            where node.IsConnected && !probed.Responses.Any(each => each.Node.Name == node.Name && each.Value.IsTemporary)
            select new NodeKey(node.Name, node.FleetKeys[0], NeedsCertificate: false),
        ];
    }

    /// <summary>Reads the daemon's <c>fleet.json</c>, which is empty if the node has none.</summary>
    public static NodeKey OfStored(string name, string json, bool mayMove)
    {
        if (string.IsNullOrWhiteSpace(json))
            return new(name, null, NeedsCertificate: true);
        try
        {
            JsonNode? state = JsonNode.Parse(json);
            string? key = state?["authorities"] is JsonArray and [{ } first, ..] ? FleetFingerprint.Of((string)first!) : null;
            return new(name, key, mayMove || state?["certificate"] is null) { IsLost = (bool?)state?["isLost"] == true };
        }
        catch (Exception error)
            when (error is JsonException or InvalidOperationException or CryptographicException or ArgumentException)
        {
            return new(name, null, NeedsCertificate: true) { IsLost = true };
        }
    }
}
