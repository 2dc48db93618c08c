using VersionManager.Contracts.Control;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Cutovers;

/// <summary>One cutover that passed its checks: that of a cluster, or of a single node.</summary>
/// <param name="Application">The application.</param>
/// <param name="Coordinator">The node that gets the request.</param>
/// <param name="Others">The other given nodes of a clustered application.</param>
/// <param name="Request">The request.</param>
/// <param name="Plan">The coordinator's plan; null if the cutover is already running.</param>
/// <param name="Running">That running cutover, which is followed instead of started.</param>
internal sealed record PlannedCutover(
    string Application,
    NodeTraffic Coordinator,
    IReadOnlyList<NodeTraffic> Others,
    SwitchRequest Request,
    SwitchPlan? Plan = null,
    CutoverInfo? Running = null
)
{
    /// <summary>Signs the plan once it is confirmed.</summary>
    public RecordSigner Signer { get; init; } = RecordSigner.None;

    /// <summary>The risk of excluding members; null if the request excludes none.</summary>
    public string? ExclusionWarning =>
        Request.Exclude is { Count: > 0 } excluded && Plan is { IsNeeded: true }
            ? $"Make sure that no client can reach {Names(excluded)}. Excluding a member that is only partitioned, or whose "
                + "daemon alone is down, is unsafe: it may keep accepting writes, and those writes are lost."
            : null;

    /// <summary>The loss that the operator accepted; null if the data is copied.</summary>
    public string? LossWarning =>
        Plan is { IsNeeded: true, LosesData: true }
            ? $"Data is not copied: writes that only {Application} {Plan.From} received will be missing in {Plan.To}."
                + (Plan.LastLag is null ? "" : $" {Plan.LastLag}")
            : null;

    /// <summary>What the operator sees before the cutover starts.</summary>
    public IEnumerable<string> Notes =>
        Plan switch
        {
            null => [],
            { IsNeeded: false } => [Describe()],
            _ => NoteLines(Plan, []).Select(note => $"{Coordinator.Name}: {note}"),
        };

    /// <summary>The request, with a signature of the plan if there is a key.</summary>
    public SwitchRequest SignRequest(CancellationToken cancellation)
    {
        Dictionary<string, TrafficInfo> reported = Others
            .Append(Coordinator)
            .Where(node => node.Traffic is not null)
            .DistinctBy(node => node.Address)
            .ToDictionary(node => node.Address, node => node.Traffic!);
        return Signer.Sign(Application, Request, Plan!, reported, cancellation);
    }

    /// <summary>The running cutover that made the coordinator reject the request, if it has the same effect.</summary>
    /// <exception cref="ProblemException">It does not: <paramref name="rejection"/>.</exception>
    public async Task<CutoverInfo> JoinAsync(VmNode node, ProblemException rejection, CancellationToken cancellation)
    {
        TrafficInfo? traffic = await node.Client.FindTrafficAsync(Application, cancellation).ConfigureAwait(false);
        return
            traffic?.Cutover is { State: not CutoverState.Aborted } cutover
            && cutover.To == Request.Version
            && cutover.CopyOnly == Request.CopyOnly
            && !(Request.Exclude ?? []).Any(cutover.Members.Contains)
            && (Request.Include ?? []).All(cutover.Members.Contains)
            ? cutover
            : throw rejection;
    }

    /// <summary>Whether the cutover was planned for a node.</summary>
    public bool Covers(NodeReference node) => Others.Prepend(Coordinator).Any(known => known.Node == node);

    /// <summary>The plan for <c>-WhatIf</c> and prompts.</summary>
    public string Describe() =>
        Plan switch
        {
            null => $"Wait for the running cutover of {Application} to {Request.Version} on {Coordinator.Name}.",
            { IsNeeded: false } => $"{Application} {Plan.To} is already active on {Where(Plan)}.",
            _ => string.Join(Environment.NewLine + "  ", Lines(Plan).OfType<string>()),
        };

    private IEnumerable<string?> Lines(SwitchPlan plan)
    {
        yield return plan.From == plan.To ? $"Keep {Application} {plan.To} active, with the members {Where(plan)}."
        : plan.CopyOnly ? $"Copy {Application} from {plan.From} to {plan.To} on {Where(plan)}, without switching."
        : $"Switch {Application} {(plan.From is null ? "" : $"from {plan.From} ")}to {plan.To} on {Where(plan)}.";
        if (plan.Members.Count > 1)
            yield return $"Coordinator: {Coordinator.Name}";
        if (!plan.CopyOnly)
            yield return $"Pause limit: {PauseLimit.Format(plan.MaxPauseMilliseconds)}";
        if (Request.Include is { Count: > 0 } included)
            yield return $"Included again: {Names(included)}";
        if (plan.Excluded.Count > 0)
            yield return $"Excluded: {Names(plan.Excluded)}";
        yield return ExclusionWarning;
        yield return LossWarning;
        foreach (string line in NoteLines(plan, ClientLines(plan)))
            yield return line;
    }

    private static IEnumerable<string> NoteLines(SwitchPlan plan, IEnumerable<string> clients)
    {
        if (plan.Facts is not { } facts)
            return plan.Notes.Concat(clients);
        return
        [
            .. Group("Copy:", Of("copy")),
            .. Group("Pause:", Of("pause")),
            .. Group("Clients:", [.. Of("clients"), .. clients]),
            .. Group("Way back:", Of("rollback")),
        ];

        string[] Of(string topic) => [.. facts.Where(fact => fact.Topic == topic).Select(fact => fact.Text)];

        static string[] Group(string heading, string[] lines) =>
            lines is [] ? [] : [heading, .. lines.Select(line => $"  {line}")];
    }

    private IEnumerable<string> ClientLines(SwitchPlan plan)
    {
        foreach (
            IGrouping<bool, PlannedClients> kind in (plan.Clients ?? [])
                .GroupBy(client => client.IsPooled)
                .OrderBy(kind => kind.Key)
        )
        {
            yield return kind.Key ? "Connections that a pooler keeps open:" : "Connections that will be closed:";
            foreach (PlannedClients client in kind)
                yield return $"{client.Connections, 5} from {client.Address}{(client.Name is null ? "" : $" ({client.Name})")}"
                    + (plan.Members.Count > 1 && client.Member is { } member ? $" to {NameOf(member)}" : "");
        }
    }

    private string Where(SwitchPlan plan) => plan.Members.Count > 1 ? Names(plan.Members) : Coordinator.Name;

    private string Names(IEnumerable<string> addresses) => string.Join(", ", addresses.Select(NameOf));

    private string NameOf(string address) =>
        Others.Prepend(Coordinator).FirstOrDefault(node => node.Address == address) is { } known && known.Name != address
            ? $"{known.Name} ({address})"
            : address;
}
