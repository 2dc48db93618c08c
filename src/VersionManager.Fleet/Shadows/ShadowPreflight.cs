using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Shadows;
using VersionManager.Fleet.Recipes;

namespace VersionManager.Fleet.Shadows;

/// <summary>What can be said about a shadow from its release and options, before any node is contacted.</summary>
internal sealed class ShadowPreflight(ReleaseManifest release, ShadowRequest request)
{
    public const string ReadsOnlyWarning =
        "The shadow gets only reads and is not migrated, because -AllowOutbound may lead to the active version's database. "
        + "If it has a database of its own, add -AllowWrites.";

    /// <summary>The options that every node would refuse.</summary>
    public IEnumerable<string> Problems()
    {
        if (request.Memory is { } memory && ReleaseRules.Memory(memory, release.Isolation, out _) is { } fault)
            yield return $"Invalid -ShadowMemory: {fault}";
        if (request.FindCpuFault(release) is { } cpus)
            yield return $"Invalid -ShadowCpus: {cpus}";
        foreach (OutboundRule rule in (request.AllowOutbound ?? []).Select(OutboundRule.Parse))
        {
            if (ShadowRequest.FindOutboundFault(rule, release, []) is { } refused)
                yield return $"Invalid -AllowOutbound {rule}: {refused}";
        }
    }

    /// <summary>The problems of a shadow whose purpose is to test the migration.</summary>
    public IEnumerable<string> RehearsalProblems() =>
        request.ReadsOnly(release) && release.Hooks.Migrate is not null
            ? Problems()
                .Append(
                    "The migrate hook cannot be rehearsed, because -AllowOutbound may lead to the active version's database. "
                        + "Give the shadow a database of its own, and add -AllowWrites."
                )
            : Problems();

    /// <summary>Whether the release copies state that neither a verify hook nor a recipe checks.</summary>
    public bool LeavesCopyUnverified => release.Hooks is { Migrate: not null, Verify: null } && !RecipeCopy.IsIn(release);
}
