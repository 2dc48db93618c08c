using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Tests.Rollouts;

/// <summary>A daemon, reduced to how it treats records and the lock.</summary>
internal sealed class ModelNode(string name, bool isCutover, TimeProvider clock)
{
    private readonly Dictionary<string, SchemaMigration> _migrations = [];
    private RolloutLock? _lock;
    private DateTimeOffset _expiry;

    public string Name => name;
    public RolloutEnvelope? Envelope { get; private set; }
    public RolloutRecord? Record { get; private set; }
    public MemberStage Stage { get; private set; }
    public long Sequence { get; private set; }
    public string? Failure { get; private set; }
    public Version Active { get; private set; } = Fleets.Old;
    public bool IsPartitioned { get; set; }
    public bool IsDaemonStopped { get; set; }
    public bool Crashes { get; set; }
    public bool ReturnsErrors { get; set; }
    public bool DeniesAccess { get; set; }
    public bool UsesMoreMemory { get; set; }
    public bool IsIdle { get; set; }
    public bool HasOldVersion { get; set; } = true;
    public bool IsRetired { get; set; }
    public RolloutLock? Lock => clock.GetUtcNow() < _expiry ? _lock : null;

    private bool IsSuspected => Record is { IsSuspected: true };

    private MemberStage Reached =>
        Active == Fleets.New ? MemberStage.Promoted
        : (isCutover || IsSuspected) && Stage > MemberStage.Waiting ? MemberStage.Standby
        : Stage;

    public RolloutStatus Status() =>
        new("web", Sequence, Envelope, Reached, Active, Failure, null, Lock, new Dictionary<string, int>(), HasCoordinator: false)
        {
            Migrations = [.. _migrations.Values],
        };

    public RolloutStatus Accept(RolloutEnvelope envelope)
    {
        if (!envelope.Supersedes(Envelope))
            return Status();
        string? previous = Record?.Id;
        (Envelope, Record) = (envelope, envelope.Open());
        if (Record.Id != previous)
            Stage = MemberStage.Waiting;
        foreach (SchemaMigration ended in Own(SchemaMigrationState.Assigned).Where(migration => !IsRolloutOpen(migration)))
            Store(ended with { State = SchemaMigrationState.Failed });
        MemberStage allowed =
            Record.State == RolloutState.Completed
                ? MemberStage.Promoted
                : Record.Members.Single(member => member.Name == name).Stage;
        Stage = allowed > Stage ? allowed : Stage;
        Failure = Crashes && Stage > MemberStage.Waiting ? "It crashed." : null;
        // After the completion, a cutover is automatic again.
        Activate(
            isCutover && Record.State != RolloutState.Completed ? Active
            : Stage == MemberStage.Promoted && (!HasOldVersion || (Failure is null && !Record.IsAborted && !IsSuspected))
                ? Fleets.New
            : Fleets.Old
        );
        return Status();
    }

    public void Activate(Version version) => (Active, Sequence) = (version, Sequence + 1);

    public bool Store(SchemaMigration migration)
    {
        if (_migrations.GetValueOrDefault(migration.Rollout)?.State >= migration.State)
            return false;
        if (migration.State <= SchemaMigrationState.Running && !IsRolloutOpen(migration))
            throw new ProblemException(name, new(ProblemCode.InvalidRequest, "The rollout is not open.", null, 400));
        _migrations[migration.Rollout] = migration;
        Sequence++;
        return true;
    }

    public SchemaMigration[] Own(SchemaMigrationState state) =>
        [.. _migrations.Values.Where(migration => migration.Node == name && migration.State == state)];

    /// <summary>Loses the lock and any running hook.</summary>
    public void Reboot()
    {
        _lock = null;
        foreach (SchemaMigration lost in Own(SchemaMigrationState.Running))
            Store(lost with { State = SchemaMigrationState.Unknown });
    }

    public void LoseMigrations()
    {
        _migrations.Clear();
        Sequence++;
    }

    public RolloutLock Grant(RolloutLockRequest request)
    {
        if (Lock is { } held && held.Token != request.Token && !request.Force)
            return held;
        _expiry = clock.GetUtcNow().AddSeconds(request.Seconds);
        return _lock = new RolloutLock(request.Token, request.Holder, default, (_lock?.Renewals ?? 0) + 1);
    }

    public RolloutLock? Release(string? token) => _lock = _lock?.Token == token ? null : _lock;

    public RolloutSample Sample() =>
        new(
            Record?.Id ?? "",
            Record?.Step ?? 0,
            Stage,
            ExpectsRequests: Reached >= MemberStage.Canary,
            Stage == MemberStage.Waiting ? null : Measure(Fleets.New, ReturnsErrors),
            Measure(Fleets.Old, fails: false),
            Failure
        );

    private bool IsRolloutOpen(SchemaMigration migration) =>
        Record is { IsOpen: true, IsAborted: false } && Record.Id == migration.Rollout;

    private VersionSample Measure(Version version, bool fails)
    {
        const int count = 2000;
        long memory = (version == Fleets.New ? 400L : 100) << 20;
        RequestStatistics requests = IsIdle
            ? RequestStatistics.Empty
            : new(fails ? count : 0, new(LatencyHistogram.BucketOf(1), [count], count));
        return new VersionSample(
            version,
            HealthState.Healthy,
            null,
            Restarts: 0,
            UptimeSeconds: 60,
            new(requests, requests, requests, LatencyHistogram.Empty, Seconds: 60),
            Probes: null
        )
        {
            Routes = DeniesAccess ? Pages(version == Fleets.New ? 401 : 200, count) : null,
            Memory = UsesMoreMemory ? new(memory, memory, memory) : null,
        };
    }

    private static RouteSample Pages(int status, int count)
    {
        RouteCount[] rows = [.. "abcdefgh".Select(page => new RouteCount($"GET /{page}", status, UrlKind.Known, count / 8))];
        return new(rows, rows, rows, count, Seconds: 60);
    }
}
