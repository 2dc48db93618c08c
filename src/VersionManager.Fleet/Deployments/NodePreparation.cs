using VersionManager.Contracts.Control;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Deployments;

/// <summary>Finds which nodes lack the daemon or a deployment file's settings, and sets the latter.</summary>
internal sealed class NodePreparation
{
    /// <summary>Starts the name of a secret's environment variable. Without it, a developer's own DATABASE_URL would replace the
    /// one in production.</summary>
    public const string SecretPrefix = "VM_SECRET_";

    private readonly string _application;
    private readonly List<(NodeReference Node, string Name, SetSettingRequest? Request)> _changes = [];

    private NodePreparation(string application) => _application = application;

    /// <summary>The nodes without a daemon.</summary>
    public List<NodeReference> Bare { get; } = [];

    /// <summary>The nodes whose settings are unknown.</summary>
    public List<NodeReference> Unreachable { get; } = [];

    /// <summary>One line for each setting that will be sent, without its value.</summary>
    public IEnumerable<string> Plan =>
        _changes
            .GroupBy(change => (change.Request!.IsSecret ? "the secret " : "") + change.Name, change => change.Node.Name)
            .Select(nodes => $"Set {nodes.Key} on {NodeNames.Of(nodes)}.");

    /// <summary>The names of the settings that will be sent.</summary>
    public IEnumerable<string> Names => _changes.Select(change => change.Name).Distinct();

    /// <summary>Compares the nodes with the settings, in which null is a secret that they must have already.</summary>
    /// <exception cref="NodeException">A node lacks such a secret.</exception>
    public static async Task<NodePreparation> ReadAsync(
        string application,
        IReadOnlyDictionary<string, SetSettingRequest?> settings,
        IReadOnlyCollection<string> replacedSecrets,
        IReadOnlyList<NodeReference> nodes,
        FleetWork work
    )
    {
        var survey = await work.AskAsync(nodes, ReadSettingsAsync).ConfigureAwait(false);
        var result = new NodePreparation(application);
        foreach ((NodeReference node, Exception error) in survey.Failures)
            (error is NodeException { Kind: NodeErrorKind.DaemonNotInstalled } ? result.Bare : result.Unreachable).Add(node);
        var stored = survey.Responses.ToDictionary();
        result._changes.AddRange(
            from node in nodes.Except(result.Unreachable)
            from wanted in settings
            let present = stored
                .GetValueOrDefault(node)
                ?.FirstOrDefault(each => each.Application == application && each.Name == wanted.Key)
            where
                present is null
                || (
                    wanted.Value is { } request
                    && (request.IsSecret ? replacedSecrets.Contains(wanted.Key) : request.Value != present.Value)
                )
            select (node, wanted.Key, wanted.Value)
        );
        result.RequireSecrets();

        // A variable may be left over from another application or environment.
        foreach (string name in settings.Where(wanted => wanted.Value is { IsSecret: true }).Select(wanted => wanted.Key))
        {
            if (result._changes.Count(change => change.Name == name) < nodes.Count - result.Unreachable.Count)
                work.Output.WriteWarning(
                    $"Nodes that have the secret {name} keep their value. -UpdateSecret {name} replaces it."
                );
        }
        return result;
    }

    /// <exception cref="NodeException">A node did not store a setting.</exception>
    public async Task ApplyAsync(FleetWork work)
    {
        var byNode = _changes.ToLookup(change => change.Node.Name, StringComparer.OrdinalIgnoreCase);
        var survey = await work.AskAsync(byNode.Select(changes => changes.First().Node), SetAsync).ConfigureAwait(false);
        foreach ((NodeReference node, Exception error) in survey.Failures)
            throw new NodeException(
                NodeErrorKind.RolloutInterrupted,
                node.Name,
                $"{error.Message} The rollout has not started, but some nodes may have the new settings. Run the command again.",
                error
            );

        async Task<bool> SetAsync(VmNode node, CancellationToken cancellation)
        {
            foreach ((_, string name, SetSettingRequest? request) in byNode[node.Name])
                await node.Client.SetSettingAsync(_application, name, request!, cancellation).ConfigureAwait(false);
            return true;
        }
    }

    // A package or an interrupted installation leaves a program that has never run. A daemon that was stopped is left alone.
    private static async Task<IReadOnlyList<SettingInfo>> ReadSettingsAsync(VmNode node, CancellationToken cancellation)
    {
        try
        {
            return await node.Client.GetSettingsAsync(cancellation).ConfigureAwait(false);
        }
        catch (NodeException error) when (error.Kind == NodeErrorKind.DaemonNotRunning)
        {
            const string isUnused = """test ! -e "$1" && { test ! -e "$2" || { files=$(ls -A "$2") && test -z "$files"; }; }""";
            NodeLayout layout = node.Connection.Layout;
            string command = ShellText.Join("sh", "-c", isUnused, "sh", layout.ConfigurationPath, layout.StateFolder);
            if ((await node.Connection.RunAsync(command, null, cancellation).ConfigureAwait(false)).ExitStatus != 0)
                throw;
            throw NodeErrorKind.DaemonNotInstalled.At(node.Name, "its daemon has never run.", error);
        }
    }

    private void RequireSecrets()
    {
        string missing = string.Concat(
            _changes
                .Where(change => change.Request is null)
                .GroupBy(change => change.Name, change => change.Node.Name)
                .Select(nodes => $"\n- {nodes.Key} on {NodeNames.Of(nodes)}. Set $env:{SecretPrefix}{nodes.Key}.")
        );
        if (missing.Length > 0)
            throw new NodeException(
                NodeErrorKind.PreflightFailed,
                _application,
                $"Nothing was changed: secrets are missing.{missing}"
            );
    }
}
