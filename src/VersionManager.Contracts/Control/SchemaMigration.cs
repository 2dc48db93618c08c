using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Control;

/// <summary>One rollout's run of a migrate hook for the whole fleet. Every member stores a copy.</summary>
/// <param name="Rollout">The rollout's id.</param>
/// <param name="Version">The release's version.</param>
/// <param name="Release">The SHA-256 of its version, migrate hook and files.</param>
/// <param name="Node">The name of the member that runs the hook.</param>
/// <param name="Address">That member's address.</param>
/// <param name="State">What the reporting node knows of the run.</param>
/// <param name="Reason">Why it failed, or why its outcome is unknown. Secrets are redacted.</param>
public sealed record SchemaMigration(
    string Rollout,
    Version Version,
    string Release,
    string Node,
    string Address,
    SchemaMigrationState State,
    string? Reason = null
)
{
    /// <summary>The end of the output of a hook that did not succeed, without secrets; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Output { get; init; }

    /// <summary>Whether it is known to have succeeded or failed.</summary>
    [JsonIgnore]
    public bool HasResult => State >= SchemaMigrationState.Failed;
}

/// <summary>The state of a <see cref="SchemaMigration"/>. Where copies differ, the later value in this list wins.</summary>
public enum SchemaMigrationState
{
    /// <summary>A node has been chosen. Only that node knows whether the hook has started.</summary>
    Assigned,

    /// <summary>The hook runs.</summary>
    Running,

    /// <summary>The hook's guest was lost, so the hook may have done any part of its work.</summary>
    Unknown,

    /// <summary>The hook failed, or was never started. Another rollout may run it.</summary>
    Failed,

    /// <summary>The hook succeeded, or an operator confirmed that its work is done.</summary>
    Succeeded,
}
