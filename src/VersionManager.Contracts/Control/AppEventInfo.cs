using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Contracts.Control;

/// <summary>An entry of a node's event journal: <c>GET /v1/events</c>.</summary>
/// <param name="Kind">An <see cref="EventKind"/>.</param>
/// <param name="Application">The application; null for an event of the node itself.</param>
/// <param name="Version">The version, if the event concerns one.</param>
/// <param name="Message">What happened, in one line. It may quote the application.</param>
/// <param name="Severity">Whether it needs attention.</param>
public sealed record AppEventInfo(
    string Kind,
    string? Application,
    Version? Version,
    string Message,
    EventSeverity Severity = EventSeverity.Information
)
{
    /// <summary>The request header that names the operator, percent-encoded.</summary>
    public const string OperatorHeader = "VM-Operator";

    /// <summary>Increases with each event of the node.</summary>
    public long Sequence { get; init; }

    /// <summary>When it happened, by the node's clock.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>Identifies a fleet-wide event on every node; null for other events.</summary>
    public string? Id { get; init; }

    /// <summary>Who the client claimed to be.</summary>
    public string? Operator { get; init; }

    /// <summary>The user of the control socket, according to the kernel.</summary>
    public string? User { get; init; }

    /// <summary>The id of the rollout during which it happened.</summary>
    public string? Rollout { get; init; }

    /// <summary>The <see cref="RolloutRecord.Step"/> of a revision or gate result.</summary>
    public int? Step { get; init; }

    /// <summary>The state of a revision.</summary>
    public RolloutState? State { get; init; }

    /// <summary>The node's stage in a revision.</summary>
    public MemberStage? Stage { get; init; }

    /// <summary>The result of a gate.</summary>
    public GateResult? Gate { get; init; }

    /// <summary>The details of a comparison's gate.</summary>
    public ComparisonSummary? Comparison { get; init; }
}

/// <summary>Whether an event needs attention.</summary>
public enum EventSeverity
{
    /// <summary>Normal operation.</summary>
    Information,

    /// <summary>Something was refused, paused or undone.</summary>
    Warning,

    /// <summary>Something failed.</summary>
    Error,
}

/// <summary>Records the results of a step's gates: <c>POST /v1/events</c>.</summary>
/// <param name="Id">Identifies this evaluation on every node.</param>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version that is rolled out.</param>
/// <param name="Rollout">The rollout's id.</param>
/// <param name="Step">The <see cref="RolloutRecord.Step"/>.</param>
/// <param name="Results">At most <see cref="MaxResults"/> results.</param>
public sealed record RecordGatesRequest(
    Guid Id,
    string Application,
    Version Version,
    string Rollout,
    int Step,
    IReadOnlyList<GateResult> Results
)
{
    /// <summary>The most results in one request.</summary>
    public const int MaxResults = 64;

    /// <summary>The comparison that the first result is about; null for none.</summary>
    public ComparisonSummary? Comparison { get; init; }
}

/// <summary>The parameters of <c>GET /v1/events</c>, which returns the newest matching events first.</summary>
/// <param name="Application">Only this application.</param>
/// <param name="Rollout">Only this rollout.</param>
/// <param name="Since">The earliest time.</param>
/// <param name="Until">The latest time.</param>
/// <param name="After">Only higher sequence numbers.</param>
/// <param name="Before">Only lower sequence numbers.</param>
/// <param name="Count">The most events to return, up to <see cref="MaxCount"/>.</param>
public sealed record EventQuery(
    string? Application = null,
    string? Rollout = null,
    DateTimeOffset? Since = null,
    DateTimeOffset? Until = null,
    long? After = null,
    long? Before = null,
    int Count = EventQuery.MaxCount
)
{
    /// <summary>The most events in one response.</summary>
    public const int MaxCount = 1000;
}
