using System.Collections.Concurrent;
using System.Net;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Install;

/// <summary>One installation on many nodes. Get each node's setup, check the signers and choose the key before installing on
/// any.</summary>
internal sealed class FleetInstaller(InstallRequest request, Action<string> verbose)
{
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMinutes(5);

    private readonly NodeSetup _setup = request.Load(verbose);
    private readonly RestartTurns _turns = new();
    private readonly Dictionary<IPAddress, string> _advertisers = [];
    private readonly Dictionary<string, NodeSettings?> _settings = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, Exception> _unchecked = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentQueue<VmNode> _installed = [];
    private readonly HashSet<string> _ofOtherFleets = new(StringComparer.OrdinalIgnoreCase);
    private FleetKeys? _defaultKey;
    private bool _isRefused;

    /// <summary>The setup with the node's advertised address, which is the inventory's unless one is given.</summary>
    /// <exception cref="InstallArgumentException">The address is invalid, or another node's.</exception>
    public NodeSetup SetupOf(NodeReference node, string? advertised)
    {
        string? text = string.IsNullOrEmpty(advertised)
            ? NodeRegistry.Shared.FindListing(node.Name)?.AdvertisedAddress
            : advertised;
        if (text is null)
            return _setup;
        if (!AdvertisedAddress.IsValid(text))
            Reject($"The advertised address of {node.Name} must be {AdvertisedAddress.Form}, not '{text}'.");
        if (
            AdvertisedAddress.Parse(text) is { } address
            && !_advertisers.TryAdd(address, node.Name)
            && !_advertisers[address].Equals(node.Name, StringComparison.OrdinalIgnoreCase)
        )
            Reject($"{_advertisers[address]} and {node.Name} cannot both advertise {address}. Give each node its own address.");
        _settings[node.Name] = (_setup.Settings ?? new NodeSettings()) with { AdvertisedAddress = text };
        return _setup with { Settings = _settings[node.Name] };

        void Reject(string message) => throw InstallRequest.InvalidAddress(text, message);
    }

    /// <summary>Whether the new signers may be installed. If not, it reports why, and no node is changed afterwards.</summary>
    public async Task<bool> CheckSignersAsync(IReadOnlyList<NodeReference> nodes, FleetWork work)
    {
        foreach (string warning in new[] { _setup.Signers?.Warning, _setup.Operators?.Warning }.OfType<string>().Distinct())
            work.Output.WriteWarning(warning);
        if (_setup.Signers is not { } signers)
            return true;
        var survey = await (work with { Timeout = CheckTimeout })
            .AskAsync(nodes, (node, timeout) => new SignerCheck(node, signers).RunAsync(timeout))
            .ConfigureAwait(false);
        foreach ((NodeReference node, Exception error) in survey.Failures)
            _unchecked[node.Name] = error;
        foreach ((NodeReference node, (IReadOnlyList<string> untrusted, bool revokes)) in survey.Responses)
        {
            if (untrusted.Count == 0)
                continue;
            string problem =
                $"{node.Name}: with these signers, {string.Join(", ", untrusted)} could not start again after a crash or reboot. "
                + "Allow the key for that application, or sign the release with an allowed key and publish it again.";
            // Scripts install the first signers while unsigned versions run, and sign those afterwards.
            if (request.AcceptUntrustedVersion || !revokes)
            {
                work.Output.WriteWarning(problem);
                continue;
            }
            _isRefused = true;
            string advice = "No node was changed. To install the signers anyway, use -AcceptUntrustedVersion.";
            work.Fail(new NodeException(NodeErrorKind.VersionUntrusted, node.Name, $"{problem} {advice}"), node.Name);
        }
        return !_isRefused;
    }

    /// <summary>Finds or makes the fleet key, and gives it to members that have none.</summary>
    /// <param name="nodes">The hosts to install.</param>
    /// <param name="members">Further nodes of their fleet.</param>
    /// <param name="work">The workflow.</param>
    /// <param name="isDryRun">Whether it only checks.</param>
    /// <exception cref="NodeException">The key is missing, or would split a fleet. No node is changed afterwards.</exception>
    public async Task ChooseKeyAsync(
        IReadOnlyList<NodeReference> nodes,
        IReadOnlyList<NodeReference> members,
        FleetWork work,
        bool isDryRun = false
    )
    {
        if (_isRefused)
            return;
        _isRefused = true;
        var own = await (work with { Timeout = CheckTimeout })
            .AskAsync(nodes, (node, timeout) => NodeKey.ReadAsync(node, SettingsOf(node), timeout))
            .ConfigureAwait(false);
        foreach ((NodeReference node, Exception error) in own.Failures)
            _unchecked[node.Name] = error;
        var others = await work.AskAsync(members, (node, timeout) => NodeKey.ReadAsync(node, null, timeout))
            .ConfigureAwait(false);
        var choice = new FleetKeyChoice(
            [.. own.Responses.Select(each => each.Value)],
            [.. others.Responses.Select(each => each.Value)]
        );
        string names = NodeNames.Of(nodes);
        if (_setup.Keys is { } given)
            work.Require(names, choice.CheckGiven(request.FleetKey![0], given.Fingerprints));
        else
            _defaultKey = await LoadDefaultKeyAsync(choice, names, work, isDryRun).ConfigureAwait(false);
        _ofOtherFleets.UnionWith(
            from each in own.Responses
            where each.Value.Fingerprint is { } key && key != _defaultKey?.Fingerprints[0]
            select each.Node.Name
        );
        foreach ((NodeReference member, NodeKey key) in others.Responses.Where(each => each.Value.IsKeyless && !isDryRun))
        {
            VmNode node = await member.ConnectAsync(work.Cancellation).ConfigureAwait(false);
            await (_setup.Keys ?? _defaultKey)!.JoinAsync(node, work.Cancellation).ConfigureAwait(false);
            work.Output.WriteHost($"Gave {key.Name} the fleet key, which the new nodes need of their peers.");
        }
        _isRefused = false;
    }

    /// <summary>After all installations, names the nodes with which the installed ones cannot work.</summary>
    public IEnumerable<string> Warnings() => FleetSplit.Warnings([.. _installed], NodeRegistry.Shared.Nodes);

    /// <summary>Installs on one node. <paramref name="failed"/> gets a fault that shows only once the daemon runs.</summary>
    public async Task InstallAsync(
        VmNode target,
        NodeSetup setup,
        IWorkOutput output,
        Action<NodeInstallation> installed,
        Action<Exception> failed,
        CancellationToken cancellation
    )
    {
        if (_unchecked.GetValueOrDefault(target.Name) is { } failure)
            throw failure;
        if (_isRefused)
            return;
        if (setup.Keys is null && !_ofOtherFleets.Contains(target.Name))
            setup = setup with { Keys = _defaultKey, KeepsMembership = true };
        NodeInstaller installer = new(target, setup, request.InstallDependencies, _turns) { Warn = output.WriteWarning };
        installed(
            await installer
                .InstallAsync(request.Force, status => output.Progress(target.Name, status), cancellation)
                .ConfigureAwait(false)
        );
        _installed.Enqueue(target);
        if (NodeRegistry.Shared.FindTwin(target) is { } twin)
            failed(
                new NodeException(
                    NodeErrorKind.AddressNotUnique,
                    target.Name,
                    $"{target.Name} has the address {target.IPAddress}, and so has {twin.Name}: neither reaches the other. "
                        + "Run Install-VmNode with -Address and the network in which each host has its own address, "
                        + "or with -AdvertisedAddress for hosts behind 1:1 NAT."
                )
            );
        if (request.AllowedOperator is not null && target.RequiresSignedRecords == false)
            output.WriteWarning($"{target.Name}: the operators' keys have no effect without -RequireSignedRecords.");
        IEnumerable<NodeCheck> endpoints = await CoordinatorCheck.RunAsync(target, cancellation).ConfigureAwait(false);
        foreach (NodeCheck check in endpoints.Where(endpoint => !endpoint.Passed))
            output.WriteWarning($"{target.Name}: coordinator {check.Detail}");
        foreach (string warning in NodeRegistry.Shared.WarningsOf(target))
            output.WriteWarning($"{target.Name}: {warning}");
    }

    private NodeSettings? SettingsOf(VmNode node) => _settings.GetValueOrDefault(node.Name, _setup.Settings);

    private async Task<FleetKeys?> LoadDefaultKeyAsync(FleetKeyChoice choice, string names, FleetWork work, bool isDryRun)
    {
        string path = request.DefaultFleetKey;
        FleetKeys? present = File.Exists(path) ? Load() : null;
        // A node whose address has changed finds out only when its daemon starts.
        if (!choice.NeedsKey)
            return present;
        string? fingerprint = present?.Fingerprints[0];
        NodeKey[] connected = await NodeKey.ReadConnectedAsync(fingerprint, work).ConfigureAwait(false);
        work.Require(names, choice.CheckDefault(path, fingerprint, connected));
        if (isDryRun)
            return null;
        if (InstallRequest.Read(InstallArgument.FleetKey, path, () => FleetKeys.Ensure(path)))
            work.Output.WriteHost(
                $"Created the fleet key {path}. Back it up and keep it secret: you need it to add a node, on any computer."
            );
        return Load();

        FleetKeys Load() => InstallRequest.Read(InstallArgument.FleetKey, path, () => FleetKeys.Load([path]));
    }
}
