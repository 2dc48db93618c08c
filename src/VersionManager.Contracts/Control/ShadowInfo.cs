using VersionManager.Contracts.Shadows;

namespace VersionManager.Contracts.Control;

/// <summary>The state of a shadow.</summary>
public enum ShadowState
{
    /// <summary>It starts, or its state is being copied.</summary>
    Preparing,

    /// <summary>It waits for the other members of its cluster before the next phase.</summary>
    Waiting,

    /// <summary>It runs with its copy of the state.</summary>
    Running,

    /// <summary>Its guest is being stopped, and its state deleted.</summary>
    Removing,

    /// <summary>It has failed. Only its log and its release are left.</summary>
    Failed,
}

/// <summary>An application's shadow on one node: <c>GET /v1/shadows</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version that runs as a shadow.</param>
/// <param name="From">The version whose state it copies.</param>
/// <param name="Id">The id of its request.</param>
/// <param name="State">Its state.</param>
/// <param name="Phase">The phase that it is in, waits for, or failed in.</param>
/// <param name="Started">When it was requested.</param>
/// <param name="Reason">Why it failed; null if it has not.</param>
public record ShadowInfo(
    string Application,
    Version Version,
    Version From,
    string Id,
    ShadowState State,
    ShadowPhase Phase,
    DateTimeOffset Started,
    string? Reason = null
)
{
    /// <summary>Whether it belongs to a running command, and is removed when that ends.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>Whether it gets no writes, because it may share a database with the active version.</summary>
    public bool ReadsOnly { get; init; }

    /// <summary>What it may connect to; null for nothing.</summary>
    public IReadOnlyList<string>? AllowOutbound { get; init; }

    /// <summary>Its memory limit in bytes.</summary>
    public long MemoryLimit { get; init; }

    /// <summary>Its CPU limit in cores.</summary>
    public double CpuLimit { get; init; }

    /// <summary>The running hook's progress from 0 to 1; null if unknown.</summary>
    public double? Progress { get; init; }

    /// <summary>What the running hook last reported.</summary>
    public string? Message { get; init; }

    /// <summary>The check hook's last line of output.</summary>
    public string? Note { get; init; }

    /// <summary>The warnings of the check hook; null before it has run.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>What its hooks have compared; null if they reported nothing.</summary>
    public IReadOnlyList<VerificationInfo>? Verification { get; init; }

    /// <summary>How long the completed phases after the start took, without waiting for other members.</summary>
    public double MigrationMilliseconds { get; init; }

    /// <summary>How long the hooks took that a cutover runs while clients wait; null for other strategies.</summary>
    public double? PauseMilliseconds { get; init; }

    /// <summary>The largest size that its state folders had during the migration.</summary>
    public long DiskBytes { get; init; }

    /// <summary>The disk space that was available to it at its start.</summary>
    public long AvailableBytes { get; init; }

    /// <summary>The kind of its failure; null if it has not failed.</summary>
    public ProblemCode? Failure { get; init; }

    /// <summary>Why its cleanup hook has not succeeded yet; null if nothing is left in the source.</summary>
    public string? CleanupFailure { get; init; }
}
