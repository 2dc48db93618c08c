using VersionManager.Contracts.Findings;

namespace VersionManager.Fleet.Install;

/// <summary>Decides whether a fleet key may sign the certificates of an installation. It is pure.</summary>
/// <param name="nodes">The hosts to install.</param>
/// <param name="members">Further nodes of their fleet, which keep their key.</param>
internal sealed class FleetKeyChoice(NodeKey[] nodes, NodeKey[] members)
{
    private static readonly Rule FleetKeyMissing = Rule.Refusal(
        "The fleet key of {nodes} ({fingerprint}) is not in {path}, and another key would split the fleet. No node was changed.",
        "Copy the key there from the computer that installed the fleet, where it is ~/.ssh/vm-fleet.pem by default, or name "
            + "its file with -FleetKey."
    );

    private static readonly Rule FleetKeyReplaced = Rule.Warning(
        Harm.Access,
        "{path} is not the fleet key of {nodes}. It cuts them off from every node that keeps the present key.",
        "Copy that key from the computer that installed the fleet. To rotate it, list both keys, the new one first."
    );

    /// <summary>Whether any host needs a certificate.</summary>
    public bool NeedsKey => nodes.Concat(members).Any(node => node.NeedsCertificate);

    /// <summary>Checks the keys that the operator has named, of which the first signs.</summary>
    public Finding[] CheckGiven(string path, IReadOnlyList<string> fingerprints)
    {
        NodeKey[] replaced = [.. nodes.Where(IsForeign)];
        return
        [
            .. Missing(members.Where(IsForeign), path),
            .. FleetKeyReplaced.When(replaced is not [], path, NamesOf(replaced)),
        ];

        bool IsForeign(NodeKey node) => node.Fingerprint is { } key && !fingerprints.Contains(key);
    }

    /// <summary>Checks the default key, which never replaces another.</summary>
    /// <param name="path">Its file.</param>
    /// <param name="fingerprint">Null if it has yet to be made.</param>
    /// <param name="connected">The session's nodes. They tell which fleet is meant if the command's own nodes do not.</param>
    public Finding[] CheckDefault(string path, string? fingerprint, NodeKey[] connected)
    {
        NodeKey[] renewed = [.. nodes.Where(node => node is { NeedsCertificate: true, IsKeyless: false } && !MayHave(node))];
        if (renewed is not [])
            return Missing(renewed, path);
        NodeKey[] keyed = [.. nodes.Concat(members).Where(node => node.Fingerprint is not null)];
        NodeKey[] fleet = keyed is [] ? connected : keyed;
        return fleet.Any(MayHave) ? [] : Missing(fleet, path);

        // A node whose record is damaged does not know its key, but it is not one that is made now.
        bool MayHave(NodeKey node) => fingerprint is not null && (node.Fingerprint ?? fingerprint) == fingerprint;
    }

    private static Finding[] Missing(IEnumerable<NodeKey> some, string path) =>
        [
            .. some.GroupBy(node => node.Fingerprint)
                .Select(fleet => FleetKeyMissing.Of(NamesOf(fleet), fleet.Key ?? "unknown", path)),
        ];

    private static string NamesOf(IEnumerable<NodeKey> some) => NodeNames.Of(some.Select(node => node.Name));
}
