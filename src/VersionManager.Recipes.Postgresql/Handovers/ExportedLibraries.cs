using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Collations;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Compares the libraries that have sorted a version's indexes with those of the host's server.</summary>
internal static class ExportedLibraries
{
    /// <param name="hook">The export's variables.</param>
    /// <param name="version">The version to export.</param>
    /// <param name="bin">The folder of the host's programs.</param>
    public static Finding[] Check(Hook hook, ExportedVersion version, string bin)
    {
        string folder = version.State.Contains(version.Data) ? version.HostState : version.HostState + version.Relative;
        string record = RawText.Decode(HostFiles.ReadOrEmpty($"{folder}/{LibraryRecord.Name}"));
        var host = new Libraries(bin, localePath: null, arguments => Host.Command("env", arguments));
        return CollationDecision.Export(
            version.Version,
            LibraryRecord.Parse(record),
            host.Observe(),
            hook["VM_ROOT"] is not null,
            version.IsStandby()
        );
    }
}
