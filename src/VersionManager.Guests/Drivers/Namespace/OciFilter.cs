using VersionManager.Guests.Launch;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Processes;

namespace VersionManager.Guests.Drivers.Namespace;

/// <summary>The refusals of <see cref="SystemCalls"/>, as runc takes them.</summary>
internal static class OciFilter
{
    /// <summary>The filter, without some of its refusals.</summary>
    public static OciSeccomp Allowing(LaunchPlan plan, string[] allowed) =>
        new(
            "SCMP_ACT_ALLOW",
            [.. Platform.Current.SeccompArchitectures.Select(name => "SCMP_ARCH_" + name.ToUpperInvariant())],
            [
                .. SystemCalls
                    .For(plan)
                    .Select(calls => new OciCalls(
                        [.. calls.Names.Except(allowed)],
                        "SCMP_ACT_ERRNO",
                        calls.Error,
                        calls.When is [] ? null : [.. calls.When.Select(Condition)]
                    )),
            ]
        );

    private static OciCallArgument Condition(CallArgument when) =>
        when.Is == CallComparison.HasBits
            ? new(when.Index, when.Value, when.Value, "SCMP_CMP_MASKED_EQ")
            : new(when.Index, when.Value, 0, when.Is == CallComparison.Equal ? "SCMP_CMP_EQ" : "SCMP_CMP_NE");
}
