using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>A cutover that may start.</summary>
/// <param name="Cutover">What is proposed to the members.</param>
/// <param name="IsNeeded">False if it would change nothing.</param>
/// <param name="Notes">Warnings for the operator.</param>
/// <param name="IsTakeover">Whether it is a prepared cutover that this node commits in place of its coordinator.</param>
internal sealed record CutoverPlan(Cutover Cutover, bool IsNeeded, IReadOnlyList<string> Notes, bool IsTakeover = false)
{
    /// <inheritdoc cref="SwitchPlan.LastLag"/>
    public string? LastLag { get; init; }

    /// <summary>Whether it is a waiting cutover that now switches.</summary>
    public bool Continues { get; init; }
}

/// <summary>Turns a switch request into a plan, or says why there can be none.</summary>
internal sealed class CutoverPlanner(
    OwnAddress self,
    VersionTable versions,
    ReleaseStore store,
    CutoverObstacles obstacles,
    MemberSurvey survey,
    HostMembers hostMembers,
    RecordExchange exchange,
    CoordinatorChecks coordinator,
    TimeProvider clock,
    Random random
)
{
    /// <exception cref="RefusalException">The request is invalid, a member is not ready, or data would be lost.</exception>
    public async Task<CutoverPlan> PlanAsync(string application, SwitchRequest request, CancellationToken cancellation)
    {
        var target = new ReleaseKey(application, request.Version);
        Validate(target, request);
        bool isClustered = versions.View.TrafficOf(application).IsClustered;
        IReadOnlyList<PeerResponse> responses = isClustered
            ? await survey.RunAsync(application, [.. request.Members ?? [], .. request.Include ?? []], cancellation)
            : [new(self.Value, exchange.Own(application))];
        TrafficRecord record = versions.View.TrafficOf(application);
        var selection = MemberSelection.Of(self.Value, isClustered ? record.Cluster : Cluster.Unknown, responses, request);
        Cutover? waiting = record.Pending is { Cutover.CopyOnly: true } copy ? CopyOnlyPlans.RequireWaiting(copy, request) : null;
        if (waiting is null && record.Pending is { } pending)
            return PlanTakeover(pending, request, responses, selection);
        bool moves = record.Active != target.Version;
        if (moves)
            await hostMembers.RequireNoneAsync(store.Require(target).Manifest, responses, cancellation);
        RequireReady(target, record, request, selection);

        ReleaseManifest? newer = store
            .Find(record.Active > target.Version ? target with { Version = record.Active } : target)
            ?.Manifest;
        string? rejoining = selection.Find(member => !member.IsReliable);
        string? loss = moves
            ? FindDataLoss(target, record.Active, request, selection)
            : FindRejoinLoss(target, rejoining, request);
        string? lag = moves && loss is not null ? DescribeLag(target.Version, selection) : null;
        if (request.CopyOnly)
            CopyOnlyPlans.RequirePossible(target.Version, record, selection, loss);
        if (loss is not null && !request.AcceptDataLoss)
            throw new RefusalException(
                ProblemCode.DataLossNotAccepted,
                lag is null ? loss : $"{loss} {lag}",
                $"With -AcceptDataLoss, clients get {target} with the data that it has now."
            );
        var cutover = new Cutover(
            random.GetHexString(16, lowercase: true),
            record.Active,
            target.Version,
            self.Value,
            Cluster.Sort(selection.Members.Keys),
            selection.Excluded,
            isClustered ? record.Cluster.Generation + 1 : null,
            CopiesData: moves && loss is null,
            IsAutomatic: false,
            request.MaxPauseMilliseconds
                ?? newer?.Migration?.MaxPauseMilliseconds
                ?? ReleaseMigration.DefaultMaxPauseMilliseconds,
            clock.GetUtcNow(),
            Rejoins: !moves && rejoining is not null && loss is null
        )
        {
            CopyOnly = request.CopyOnly,
            Accept = loss is null ? Consent.Of(request.Accept).With(Harm.Loss, request.AcceptDataLoss).NamesOrNull : null,
        };
        bool changesMembers =
            isClustered && (!selection.Excluded.SequenceEqual(record.Cluster.Excluded) || rejoining is not null);
        if (moves || changesMembers)
            cutover = cutover with { Store = await coordinator.SelectAsync(selection.Members, cancellation) };
        if (waiting is not null)
            return CopyOnlyPlans.Continue(waiting, cutover);
        List<string> notes = [.. Notes(target, record, loss)];
        if (request.CopyOnly && moves && newer?.Hooks.Follow is null)
            notes.Add($"{application} {cutover.Newer} has no follow hook, so nothing checks the copy while it waits.");
        return new CutoverPlan(cutover, moves || changesMembers, notes) { LastLag = lag };
    }

    private void Validate(ReleaseKey target, SwitchRequest request)
    {
        if (store.Find(target) is not { } release)
            throw new RefusalException(ProblemCode.VersionNotFound, $"{target} is not on this node.", "Publish it first.");
        if (!versions.View.StateOf(target).ShallRun)
            throw NotRunning(target, self.Value);
        if (release.Manifest.Strategy != ReleaseStrategy.Cutover && !versions.View.NeedsCutover(target))
            throw Invalid(
                $"'{target.Application}' does not use the cutover strategy.",
                "Use Start-StateMigration, or make a release with New-AppRelease -Strategy Cutover."
            );
        if (request.MaxPauseMilliseconds is < 1 or > ReleaseMigration.LongestPauseMilliseconds)
            throw Invalid(
                $"The pause limit is {request.MaxPauseMilliseconds} ms.",
                "Choose one between a millisecond and an hour."
            );
        if (
            request is { Exclude.Count: > 0 } or { Include.Count: > 0 }
            && !versions.View.TrafficOf(target.Application).IsClustered
        )
            throw Invalid(
                $"'{target.Application}' is not clustered, so it has no members to exclude or include.",
                "Each node switches by itself. Choose them with -Node."
            );
    }

    private static void RequireReady(ReleaseKey target, TrafficRecord record, SwitchRequest request, MemberSelection selection)
    {
        if (request.Include is { Count: > 0 } && record.Active != target.Version)
            throw Invalid(
                "A member cannot be included while the version changes.",
                $"Include it with version {record.Active} first."
            );
        if (selection.Find(member => member.Pending is { } theirs && theirs.Cutover.Id != record.Pending?.Cutover.Id) is { } busy)
            throw new RefusalException(
                ProblemCode.CutoverInProgress,
                $"Another cutover is running on {busy}.",
                "Get-AppTraffic shows it."
            );
        if (
            selection.Find(member => !member.Running.Contains(target.Version) || !member.Wanted.Contains(target.Version)) is
            { } behind
        )
            throw NotRunning(target, behind);
        if (selection.Find(member => member.Active != record.Active) is { } different)
            throw new RefusalException(
                ProblemCode.CutoverBlocked,
                $"{record.Active} is not the active version on {different}.",
                "All members must start from the same version. Get-AppTraffic shows theirs."
            );
    }

    private string? FindDataLoss(ReleaseKey target, Version? active, SwitchRequest request, MemberSelection selection)
    {
        if (active is null)
            return "The node does not know which version has the latest data.";
        ReleaseKey source = target with { Version = active };
        if (request.SkipMigration)
            return $"The writes of {source} are not copied.";
        return selection.Find(member => !member.Running.Contains(active)) is { } down
            ? $"{source} is not running on {down}, so its writes cannot be copied."
            : obstacles.FindMissingHook(source, target);
    }

    private static string? DescribeLag(Version target, MemberSelection selection)
    {
        List<string> sentences = [];
        foreach ((string address, PeerTraffic member) in selection.Members.OrderBy(member => member.Key, StringComparer.Ordinal))
        {
            if (member.Interruption?.Follower == target)
                sentences.Add(PrintableText.Of(member.Interruption.DescribeLoss(address)));
        }
        // A replica's lag is that behind its own primary, and would hide what the primary has missed.
        if (sentences.Count > 0)
            return string.Join(' ', sentences);
        string[] lags =
        [
            .. from member in selection.Members.OrderBy(member => member.Key, StringComparer.Ordinal)
            where member.Value.Lag?.Follower == target
            select PrintableText.Of(member.Value.Lag!.Describe(member.Key)),
        ];
        return lags is [] ? null : $"{string.Join(' ', lags)} Later writes may be missing too.";
    }

    private string? FindRejoinLoss(ReleaseKey active, string? members, SwitchRequest request)
    {
        if (members is null)
            return null;
        if (request.SkipMigration)
            return $"Nothing is copied to {members}.";
        ReleaseManifest manifest = store.Require(active).Manifest;
        return manifest.Hooks.Rejoin is null && (manifest.State.Count > 0 || manifest.Hooks.Migrate is not null)
            ? $"{active} has no rejoin hook, so it may lack acknowledged writes on {members}."
            : null;
    }

    private static IEnumerable<string> Notes(ReleaseKey target, TrafficRecord record, string? loss)
    {
        if (loss is not null)
            yield return loss;
        if (loss is not null && record.AttemptsLeft.ContainsKey(target.Version))
            yield return $"An aborted cutover may have left {target} with only part of its data.";
    }

    // A coordinator that aborts stays closed until another member knows. So if all others are in doubt, committing is safe.
    // With etcd any member may abort, so it is safe only if all are in doubt and none can ask etcd any more.
    private static CutoverPlan PlanTakeover(
        PendingCutover pending,
        SwitchRequest request,
        IReadOnlyList<PeerResponse> responses,
        MemberSelection selection
    )
    {
        Cutover cutover = pending.Cutover;
        string[] missing =
        [
            .. cutover.Members.Where(member =>
                !responses.Any(response => response.Address == member && response.Traffic is { IsMember: true, IsReliable: true })
            ),
        ];
        bool allInDoubt = cutover
            .Members.Except(missing)
            .All(member =>
                selection.Members.GetValueOrDefault(member)?.Pending is { IsInDoubt: true } theirs
                && theirs.Cutover.Id == cutover.Id
            );
        if (
            !allInDoubt
            || request.CopyOnly
            || (cutover.Store is null && !missing.Contains(cutover.Coordinator))
            || missing.Except(selection.Excluded).Any()
            || request.Version != cutover.To
        )
            throw new RefusalException(
                ProblemCode.CutoverInProgress,
                $"The cutover to {cutover.To} is not decided yet.",
                "Get-AppTraffic shows what it waits for."
            );
        if (cutover.Store is not null && selection.Find(member => member.CoordinatorPrefix is not null) is { } asking)
            throw new RefusalException(
                ProblemCode.CutoverInProgress,
                $"The cutover to {cutover.To} is decided in etcd, and the members resolve it by themselves.",
                $"If etcd is permanently lost, run Install-VmNode -NoCoordinator on {asking} and switch again."
            );
        if (missing.Length > (cutover.Store is null ? 1 : 0) && !request.AcceptDataLoss)
            throw new RefusalException(
                ProblemCode.DataLossNotAccepted,
                $"One of {string.Join(", ", missing)} may have aborted and accepted more writes.",
                "Bring them back, or use -AcceptDataLoss."
            );
        return new CutoverPlan(
            cutover,
            IsNeeded: true,
            [$"This commits the cutover that {cutover.Coordinator} left undecided."],
            IsTakeover: true
        );
    }

    private static RefusalException NotRunning(ReleaseKey target, string where) =>
        new(ProblemCode.CutoverBlocked, $"{target} is not running on {where}.", "Publish it there, or see Get-AppUpgrade.");

    private static RefusalException Invalid(string title, string detail) => new(ProblemCode.InvalidRequest, title, detail);
}
