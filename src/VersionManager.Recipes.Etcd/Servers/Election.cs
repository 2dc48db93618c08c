using Google.Protobuf;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>Saves a restored cluster the wait for its first election timeout.</summary>
internal static class Election
{
    private const ulong TimeoutNow = 14;
    private const ulong RestoredTerm = 1;

    /// <summary>
    /// Sends this guest's member the Raft message that ends a leadership transfer. It starts an ordinary vote, and is ignored
    /// once any election has raised the term.
    /// </summary>
    public static void Start(Options options, string version)
    {
        using var server = new Server(options);
        ulong own = server.ListPeers().FirstOrDefault(peer => Membership.AddressOf(options, peer.Host) == options.OwnAddress).Id;
        using var message = new MemoryStream();
        using (var writer = new CodedOutputStream(message))
        {
            // The fields of raftpb.Message: type, to, from and term.
            foreach ((int index, ulong value) in new[] { TimeoutNow, own, own, RestoredTerm }.Index())
            {
                writer.WriteTag(index + 1, WireFormat.WireType.Varint);
                writer.WriteUInt64(value);
            }
        }
        (string, string)[] headers = [("X-Etcd-Cluster-ID", server.ReadClusterId()), ("X-Server-Version", version)];
        using HttpResponseMessage response = server.Peers.Send("/raft", message.ToArray(), headers);
        if (!response.IsSuccessStatusCode)
            throw new HookException(Port.BodyOf(response).Trim());
    }
}
