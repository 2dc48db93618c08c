using VersionManager.Kernel.Tools;

namespace VersionManager.Kernel.Networking;

/// <summary>Asks <c>ip</c> about addresses, routes and neighbours.</summary>
internal static class IpQueries
{
    /// <summary>The families that it is asked about.</summary>
    public const string Ip4 = "-4",
        Ip6 = "-6";

    /// <summary>Asks several things in one process.</summary>
    /// <param name="tools">Runs <c>ip</c>.</param>
    /// <param name="queries">Each as <c>ip</c> has it, such as <c>link show</c>.</param>
    /// <param name="networkNamespace">Where to look, as <c>ip netns</c> names it; null for the tools' own.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <param name="family">About which family.</param>
    /// <returns>The answer to each: a JSON array. Numbers stay numbers, since a host may have given them names.</returns>
    /// <exception cref="ToolException"><c>ip</c> refused.</exception>
    public static async Task<string[]> AskIpAsync(
        this ToolRunner tools,
        IReadOnlyList<string> queries,
        string? networkNamespace,
        CancellationToken cancellation,
        string family = Ip4
    )
    {
        string[] place = networkNamespace is null ? [] : ["-n", networkNamespace];
        string answers = await tools.CheckAsync(
            "ip",
            [.. place, family, "-N", "-j", "-batch", "-"],
            string.Join('\n', queries) + "\n",
            cancellation: cancellation
        );
        return answers.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
