using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Tests.Rollouts;

/// <summary>An operator's shell, with a slow network between it and the nodes.</summary>
internal sealed class ModelShell(ModelFleet fleet, string name = "ada@laptop") : RecordedOutput, IRolloutActions
{
    private readonly ChangeSignal _time = new(fleet.Clock);

    /// <summary>Whether it reaches no node. To them, that is the same as a killed shell.</summary>
    public bool IsCutOff { get; set; }

    public Problem? SwitchProblem { get; set; }
    public Problem? StopProblem { get; init; }
    public bool HasRelease { get; init; } = true;
    public Func<GateContext, Task<string?>>? Gate { get; init; }
    public Func<IReadOnlyList<string>, Task<ShadowOutcome>>? Shadow { get; init; }
    public int ScriptGates => Gate is null ? 0 : 1;
    public int Revisions => Lines.Count(line => line.StartsWith('['));

    /// <summary>The gate results that nodes were given.</summary>
    public HashSet<GateResult> Results { get; } = [];

    public List<string> Disconnected { get; } = [];

    public string? DeploymentToken { get; init; }

    public RolloutFleet Members =>
        new(
            "web",
            [.. fleet.Nodes.Select(node => new Connection(this, node))],
            HasCoordinator: false,
            new RolloutAuthor(RecordSigner.None, []) { Name = name },
            fleet.Clock
        )
        {
            DeploymentToken = DeploymentToken,
        };

    public RolloutDriver Driver(bool force = false, TimeSpan? approvalTimeout = null, RolloutEnvelope? planned = null)
    {
        RolloutFleet members = Members;
        RolloutEnvelope known = planned ?? fleet.Latest;
        var reporter = new RolloutReporter(members, known.Open(), this, CancellationToken.None);
        return new(members, known, this, reporter) { Force = force, ApprovalTimeout = approvalTimeout };
    }

    public Task UploadAsync(string member, CancellationToken cancellation) =>
        CallAsync(Find(member), () => fleet.IsUploaded = true, cancellation);

    public Task<bool> LacksReleaseAsync(string member, CancellationToken cancellation) => Task.FromResult(false);

    public Task RecordMigrationAsync(string member, SchemaMigration migration, CancellationToken cancellation) =>
        CallAsync(Find(member), () => Find(member).Store(migration), cancellation);

    public Task StartMigrationAsync(SchemaMigration migration, CancellationToken cancellation) =>
        CallAsync(Find(migration.Node), () => RunHookAsync(Find(migration.Node), migration), cancellation);

    public Task ReportToOutsidersAsync(SchemaMigration migration, CancellationToken cancellation) => Task.CompletedTask;

    public Task SwitchAsync(IReadOnlyList<string> members, Version target, CancellationToken cancellation) =>
        CallAsync(
            Find(members[0]),
            () =>
            {
                if (SwitchProblem is not null)
                    throw new ProblemException(members[0], SwitchProblem);
                foreach (ModelNode node in members.Select(Find).Where(node => target == Fleets.Old || !node.Record!.IsAborted))
                    node.Activate(target);
                return true;
            },
            cancellation
        );

    public Task DisconnectAsync(IReadOnlyList<string> members, CancellationToken cancellation)
    {
        Disconnected.AddRange(members);
        return Task.CompletedTask;
    }

    public Task StopAsync(string member, CancellationToken cancellation) =>
        StopProblem is null
            ? throw new InvalidOperationException("It has an old version.")
            : throw new ProblemException(member, StopProblem);

    public Task PruneAsync(CancellationToken cancellation) => RetireAsync(Fleets.Old, cancellation);

    public Task RetireAsync(Version version, CancellationToken cancellation) =>
        Task.WhenAll(fleet.Nodes.Select(node => CallAsync(node, () => node.IsRetired = true, cancellation)));

    public Task<string?> RunGateAsync(int index, GateContext context, CancellationToken cancellation) => Gate!(context);

    public Task<ShadowOutcome> RunShadowAsync(IReadOnlyList<string> members, CancellationToken cancellation) => Shadow!(members);

    private ModelNode Find(string member) => fleet.Nodes.Single(node => node.Name == member);

    // It runs on the node, whatever becomes of this shell.
    private async Task RunHookAsync(ModelNode node, SchemaMigration migration)
    {
        if (!node.Own(SchemaMigrationState.Assigned).Contains(migration))
            return;
        SchemaMigration running = migration with { State = SchemaMigrationState.Running };
        node.Store(running);
        SchemaMigration result = fleet.MigrationFails
            ? migration with
            {
                State = SchemaMigrationState.Failed,
                Reason = "no such table",
            }
            : migration with
            {
                State = SchemaMigrationState.Succeeded,
            };
        fleet.MigrationRuns += fleet.MigrationFails ? 0 : 1;
        await _time.SleepAsync(fleet.MigrationTime, CancellationToken.None);
        if (node.Own(SchemaMigrationState.Running).Contains(running))
            node.Store(result);
    }

    // Either the request or the response can be lost.
    private async Task<T> CallAsync<T>(ModelNode node, Func<T> handle, CancellationToken cancellation)
    {
        await TravelAsync();
        T response = handle();
        await TravelAsync();
        return response;

        async Task TravelAsync()
        {
            bool isLost = IsCutOff || node.IsPartitioned;
            await _time.SleepAsync(TimeSpan.FromMilliseconds(isLost ? 7000 : fleet.Random.Next(1, 60)), cancellation);
            cancellation.ThrowIfCancellationRequested();
            if (isLost)
                throw new NodeException(NodeErrorKind.TimedOut, node.Name, "No response.");
            if (node.IsDaemonStopped)
                throw new NodeException(NodeErrorKind.DaemonNotRunning, node.Name, "The daemon does not respond.");
        }
    }

    private sealed class Connection(ModelShell shell, ModelNode node) : IRolloutNode
    {
        public async Task<RolloutStatus> GetAsync(long? after, CancellationToken cancellation)
        {
            await shell._time.UntilAsync(() => node.Sequence != after, TimeSpan.FromSeconds(2), cancellation);
            RolloutStatus status = await shell.CallAsync(node, node.Status, cancellation);
            return status.Sequence == after ? status with { Record = null } : status;
        }

        public Task<RolloutStatus> PutAsync(RolloutEnvelope record, CancellationToken cancellation) =>
            shell.CallAsync(node, () => node.Accept(record), cancellation);

        public Task<RolloutSample> SampleAsync(CancellationToken cancellation) =>
            shell.CallAsync(node, node.Sample, cancellation);

        public Task<RolloutLock> LockAsync(RolloutLockRequest request, CancellationToken cancellation) =>
            shell.CallAsync(node, () => node.Grant(request), cancellation);

        public Task UnlockAsync(string token, CancellationToken cancellation) =>
            shell.CallAsync(node, () => node.Release(token), cancellation);

        public Task RecordGatesAsync(RecordGatesRequest request, CancellationToken cancellation)
        {
            shell.Results.UnionWith(request.Results);
            return Task.CompletedTask;
        }
    }
}
