using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>The module's one check of a daemon's age. A daemon ignores unknown request fields, so callers check first.</summary>
internal static class DaemonVersions
{
    /// <summary>The oldest daemon that the module does more with than replace or remove.</summary>
    public static readonly Version Oldest = new(0, 6, 0);

    /// <summary>The first daemon with application users, scratch folders, the page gate and a unit's restrictions, and without
    /// peers that lack the fleet key.</summary>
    public static readonly Version SafeDefaults = new(0, 7, 0);

    /// <summary>Whether a daemon has at least a version. An unknown one has not.</summary>
    public static bool IsAtLeast(this NodeInfo? info, Version needed) =>
        Version.TryParse(info?.DaemonVersion, out Version? version) && version >= needed;

    /// <summary>The error for a daemon before a version; null for any other.</summary>
    public static NodeException? FindOutdated(this NodeInfo info, string node, Version needed) =>
        info.IsAtLeast(needed)
            ? null
            : NodeErrorKind.CapabilityMissing.At(
                node,
                $"its daemon ({info.DaemonVersion}) is too old: this needs {needed} or later. Upgrade it with Install-VmNode."
            );

    /// <exception cref="NodeException">The daemon is older.</exception>
    public static void Require(this NodeInfo info, string node, Version needed)
    {
        if (info.FindOutdated(node, needed) is { } error)
            throw error;
    }
}
