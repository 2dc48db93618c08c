using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>The operator's choices; see the parameters of <c>Invoke-AppUpgrade</c>.</summary>
internal sealed record RolloutOptions
{
    public IReadOnlyList<string> Canary { get; init; } = [];
    public IReadOnlyList<int> Percentages { get; init; } = [];
    public CanaryRule Clients { get; init; } = new();
    public IReadOnlyList<string> Waves { get; init; } = [];
    public bool StartEverywhere { get; init; }
    public GatePolicy Gates { get; init; } = new();
    public int ScriptGates { get; init; }
    public string FailureBudget { get; init; } = "0";
    public bool RequireApproval { get; init; }
    public bool Retire { get; init; }
    public int? Keep { get; init; }
    public bool RemoveState { get; init; }
    public bool AcceptDataLoss { get; init; }

    public Consent Consent
    {
        get => field.With(Harm.Loss, AcceptDataLoss);
        init;
    } = Consent.None;
    public RolloutTimes Times { get; init; } = new();
    public ShadowPlan? Shadow { get; init; }

    /// <summary>Whether the canary gets only some of a node's clients.</summary>
    public bool SplitsClients => Percentages.Count > 0 || Clients != new CanaryRule();

    /// <summary>Lets a quiet site pass without its sample, unless the operator has selected the clients to wait for.</summary>
    public RolloutOptions AcceptingQuietSite() => this with { Times = Times with { AcceptsQuietSite = !SplitsClients } };
}

/// <summary>The durations of a rollout, in seconds.</summary>
internal sealed record RolloutTimes(
    double Observe = 3,
    double WaveObserve = 0,
    double Bake = 0,
    int SampleTimeout = 60,
    int StartTimeout = 600,
    int GateTimeout = 600,
    int Drain = 10,
    double? MaxPause = null,
    bool FinishRequests = false
)
{
    /// <summary>Whether a step stops waiting for a sample that the site's traffic cannot fill.</summary>
    public bool AcceptsQuietSite { get; init; }

    public DrainLimit DrainLimit() => new(Drain, FinishRequests);
}
