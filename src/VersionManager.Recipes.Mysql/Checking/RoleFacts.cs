using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>A replica's channel to its primary. The host's addresses are known only if there is no problem.</summary>
internal sealed record ChannelFacts(
    string Host,
    string[] Addresses,
    string? Problem,
    string User,
    bool NeedsKey,
    string? OwnGtids = null
);

/// <summary>The source's place in replication.</summary>
/// <param name="Members">The nodes that switch together.</param>
/// <param name="Readers">The hosts that read its binary log, apart from the other version.</param>
/// <param name="Primary">Null on a primary.</param>
internal sealed record RoleFacts(string[] Members, List<string> Readers, ChannelFacts? Primary)
{
    // The server refuses the reset while the channel still tries to connect.
    public const string RepairOrRemoveChannel = "Repair replication, or on a primary run STOP REPLICA; RESET REPLICA ALL.";

    public static readonly Rule ForeignReplica = Rule.Refusal(
        "The replicas must be exactly the other members of a clustered release, but these read the binary log: {hosts}.",
        "Disconnect the others for the switch, and rebuild them afterwards from a new dump or backup. "
            + "They cannot resume, because the binary log begins again at the switch."
    );
    public static readonly Rule CascadingReplica = Rule.Refusal(
        "Replicas of a replica are not supported: {hosts}.",
        "Let them replicate from the primary."
    );
    public static readonly Rule NotReplicating = Rule.Refusal(
        "The server does not replicate from {host}: {problem}",
        RepairOrRemoveChannel
    );
    public static readonly Rule ForeignPrimary = Rule.Refusal(
        "The server replicates from {host}, which is not among the nodes.",
        "Use -Clustered, and name them all."
    );
    public static readonly Rule ChannelWithoutKey = Rule.Refusal(
        "To log in to a new primary, the channel needs SOURCE_SSL or GET_SOURCE_PUBLIC_KEY for: {user}."
    );
    public static readonly Rule ChannelWithoutLogin = Rule.Refusal(
        "The channel's login must be stored, with SOURCE_USER and SOURCE_PASSWORD."
    );

    public static readonly Rule ErrantTransaction = Rule.Refusal(
        "The replica has logged transactions that are not from its primary: {gtids}.",
        "Undo their changes, and then run RESET MASTER on it."
    );

    public static RoleFacts Observe(Session source, string[] members)
    {
        List<string> readers = source.Column(
            $"SELECT host FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%' AND user <> '{Server.Account}'"
        );
        var channel = Channel.ToPrimary(source);
        if (!channel.Exists)
            return new(members, readers, null);
        (string host, string user) = channel.StoredLogin;
        string? problem = channel.Problem;
        string[] addresses = problem is null ? Resolve(host) : [];
        return new(members, readers, new(host, addresses, problem, user, channel.NeedsKey, channel.ErrantGtids));
    }

    public IEnumerable<Finding> Check()
    {
        if (Primary is null)
            return Readers.Count == Members.Length - 1 ? [] : ForeignReplica.IfAny(Readers);
        List<Finding> findings = [.. CascadingReplica.IfAny(Readers)];
        if (Primary.Problem is not null)
            findings.Add(NotReplicating.Of(Primary.Host, Primary.Problem));
        else if (!Primary.Addresses.Intersect(Members).Any())
            findings.Add(ForeignPrimary.Of(Primary.Host));
        if (Primary.OwnGtids is not null)
            findings.Add(ErrantTransaction.Of(Primary.OwnGtids));
        if (Primary.NeedsKey)
            findings.Add(ChannelWithoutKey.Of(Primary.User));
        if (Primary.User == "")
            findings.Add(ChannelWithoutLogin.Of());
        return findings;
    }

    private static string[] Resolve(string host)
    {
        try
        {
            return [.. Dns.GetHostAddresses(host).Select(address => address.ToString())];
        }
        catch (SocketException error)
        {
            throw new HookException($"Cannot resolve the primary's name {host}: {error.Message}.");
        }
    }
}
