using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Deployments;

/// <summary>Compares the file's settings and secrets with those of the nodes. It is pure, and its texts have no values.</summary>
internal sealed class SettingChanges(DesiredState file, IReadOnlyList<NodeState> nodes)
{
    private HashSet<MissedSecret> RecordedAsMissed { get; } = [.. nodes.SelectMany(node => node.Record?.MissedSecrets ?? [])];

    public Dictionary<string, SetSettingRequest> ToSet(NodeState node) =>
        file
            .Settings.Keys.Select(name => (Name: name, Request: Change(node, name)))
            .Where(change => change.Request is not null)
            .ToDictionary(change => change.Name, change => change.Request!);

    public string[] ToRemove(NodeState node) => [.. NotInFile(node).Intersect(node.Record?.Settings ?? [])];

    /// <summary>The settings that an operator has added with Set-AppSetting.</summary>
    public IEnumerable<string> Foreign(NodeState node) => NotInFile(node).Except(node.Record?.Settings ?? []);

    /// <summary>Whether the running version lacks a value of the file, now or after the changes.</summary>
    public bool NeedsRestart(NodeState node) =>
        HidesChanges(node)
        || ToRemove(node).Length > 0
        || ToSet(node).Any(change => Has(node, change.Key, change.Value.Value) != true)
        || (node.Snapshot.Find(file.Release.Version)?.PendingSettings ?? [])
            .Intersect(file.Settings.Keys.Concat(node.Record?.Settings ?? []))
            .Any();

    /// <summary>Whether an older version runs without a current secret, now or after the changes.</summary>
    public bool HasStaleStandby(NodeState node) =>
        node
            .Snapshot.Versions.Where(file.IsStandby)
            .Any(known =>
                ToSet(node).Keys.Concat(known.PendingSettings ?? []).Intersect(file.Secrets).Any()
                || (node.Deployment is { HasCheckpoint: true } && file.Secrets.Any())
            );

    /// <summary>The secrets that hosts have missed, or miss in this run because they are down.</summary>
    public MissedSecret[] Missed(IEnumerable<NodeState> down)
    {
        string[] replaced = [.. file.ReplacedSecrets.Intersect(nodes.SelectMany(node => ToSet(node).Keys))];
        return
        [
            .. RecordedAsMissed
                .Where(missed => file.Hosts.Contains(missed.Host))
                .Where(missed => nodes.All(node => node.Name != missed.Host || HasMissedRotation(node, missed.Name)))
                .Union(down.SelectMany(_ => replaced, (node, name) => new MissedSecret(node.Name, name))),
        ];
    }

    public IEnumerable<string> Problems()
    {
        foreach (string name in file.Secrets)
        {
            NodeState[] lacking = [.. nodes.Where(node => Find(node, name) is null && !node.KeptSettings.Contains(name))];
            NodeState[] others = [.. nodes.Where(node => Find(node, name) is not null)];
            string variable = $"$env:{DesiredState.SecretPrefix}{name}";
            if (lacking.Length > 0 && file.Settings[name] is null)
                yield return $"A secret is missing: {name} on {NodeNames.Of(lacking)}. Set {variable}.";
            else if (lacking.Length > 0 && others.Length > 0 && others.All(node => Matches(node, name) == false))
                yield return $"{variable} differs from the value on {NodeNames.Of(others)}, so {NodeNames.Of(lacking)} would not "
                    + $"match. Correct it, or replace it everywhere with -UpdateSecret {name}.";
        }
    }

    public IEnumerable<string> Warnings()
    {
        if (nodes.Where(ClosesPooler).ToArray() is [_, ..] pooled)
            yield return $"{PoolerName.PortVariable} changes on {NodeNames.Of(pooled)}. The pooler closes its present port and "
                + "its clients' connections.";
        foreach (string name in file.Secrets.Except(file.ReplacedSecrets))
        {
            NodeState[] holders = [.. nodes.Where(node => Find(node, name) is not null)];
            // A variable may be left over from another application or environment.
            if (holders.Where(node => Matches(node, name) != true).ToArray() is [_, ..] kept)
                yield return $"The secret {name} keeps its value on {NodeNames.Of(kept)}. -UpdateSecret {name} replaces it.";
            else if (holders.Select(node => DigestOf(node, name)).OfType<string>().Distinct().Count() > 1)
                yield return $"The nodes have different values of the secret {name}. -UpdateSecret {name} gives them the same.";
        }
    }

    private static string? DigestOf(NodeState node, string name) => node.Deployment?.Digests.GetValueOrDefault(name);

    private SettingInfo? Find(NodeState node, string name) =>
        HasMissedRotation(node, name) ? null : node.Settings.FirstOrDefault(setting => setting.Name == name);

    // An interrupted run's values are stored, but not pending until they are complete and meant for this version.
    private bool HidesChanges(NodeState node) =>
        node.Deployment is { HasCheckpoint: true, Replaced: not null }
        && (node.Record?.Revision is null || node.Record.Version != file.Release.Version);

    // A host that was drained or down keeps its secrets, and must not return with one that the others have replaced since.
    private bool HasMissedRotation(NodeState node, string name) =>
        WasAway(node, name)
        && DigestOf(node, name) is { } own
        && nodes
            .Where(other => other.Record is { Hosts.Count: > 0 } && !WasAway(other, name))
            .Select(other => DigestOf(other, name))
            .ToArray()
            is [_, ..] current
        && !current.Contains(own);

    private bool WasAway(NodeState node, string name) =>
        RecordedAsMissed.Contains(new(node.Name, name)) || (node.Record is { Hosts: [] } && !node.Snapshot.LiveVersions.Any());

    private bool ClosesPooler(NodeState node)
    {
        const string Name = PoolerName.PortVariable;
        string? ofRelease = file.Release.Environment.GetValueOrDefault(Name);
        string? before = Find(node, Name)?.Value ?? ofRelease;
        string? after = ToRemove(node).Contains(Name) ? ofRelease : ToSet(node).GetValueOrDefault(Name)?.Value ?? before;
        return before is not null && after != before && node.Snapshot.LiveVersions.Any();
    }

    private IEnumerable<string> NotInFile(NodeState node) =>
        node.Settings.Select(setting => setting.Name).Except(file.Settings.Keys);

    private SetSettingRequest? Change(NodeState node, string name)
    {
        SetSettingRequest? wanted = file.Settings[name];
        if (Find(node, name) is not { } present)
            return wanted;
        if (wanted is not null && (!wanted.IsSecret || file.ReplacedSecrets.Contains(name)))
            return present.IsSecret == wanted.IsSecret && Has(node, name, wanted.Value) == true ? null : wanted;
        // A name that has moved from Settings to Secrets keeps its value, which is hidden from now on.
        return present.Value is { } plain ? new SetSettingRequest(plain, IsSecret: true) : null;
    }

    // Whether the node will have the shell's value of a secret, if the shell has one.
    private bool? Matches(NodeState node, string name) =>
        file.Settings[name] is { } given && !file.ReplacedSecrets.Contains(name) ? Has(node, name, given.Value) : true;

    // Null for a secret on a daemon that gives no digests.
    private bool? Has(NodeState node, string name, string value) =>
        Find(node, name) is not { IsSecret: true } ? Find(node, name)?.Value == value
        : DigestOf(node, name) is { } digest ? digest == SettingRules.Digest(file.Nonce, value)
        : null;
}
