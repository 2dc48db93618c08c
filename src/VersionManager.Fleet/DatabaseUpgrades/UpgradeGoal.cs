using VersionManager.Contracts.Control;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>The arguments of Invoke-DatabaseUpgrade.</summary>
/// <param name="To">A major version, or a folder of programs on the host.</param>
/// <param name="Unit">The server's unit; null for any.</param>
/// <param name="Port">The server's port; null for any.</param>
/// <param name="KeepRollback">Whether the server stays managed.</param>
internal sealed record UpgradeGoal(string To, string? Unit = null, int? Port = null, bool KeepRollback = false)
{
    public const string Recipe = "postgresql";

    public TimeSpan? MaxPause { get; init; }

    /// <summary>The full path of the key for a daemon that requires signatures.</summary>
    public string? SigningKey { get; init; }

    public ReleaseSigner? ReleaseSigner => SigningKey is null ? null : new(SigningKey);

    public RecordSigner RecordSigner => SigningKey is null ? RecordSigner.None : new(SigningKey);

    /// <summary>Whether the unit and the port, if they are given, are those of an upgrade in progress.</summary>
    public bool Selects(DatabaseUpgradePlan plan) =>
        (Port is null || Port == plan.Port) && (Unit is null || plan.Unit == Unit || plan.Unit == $"{Unit}.service");

    /// <summary>The one of an upgrade's two versions that is asked for; null for neither.</summary>
    public Version? FindVersion(DatabaseUpgradePlan plan)
    {
        if (Names(plan.To, plan.ToPrograms))
            return plan.To;
        return Names(plan.From, plan.FromPrograms) ? plan.From : null;

        bool Names(Version version, string programs) =>
            To == $"{version.Major}" || programs == To.TrimEnd('/') || programs == $"{To.TrimEnd('/')}/bin";
    }
}
