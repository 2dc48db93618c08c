using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>The daemon keeps only a hook's last report, so each one includes those of the guest's other servers.</summary>
internal static class GuestEvidence
{
    private static readonly SortedDictionary<int, Evidence> ByPort = [];
    private static readonly Lock Reporting = new();

    public static void Report(Options options, Evidence evidence)
    {
        lock (Reporting)
        {
            ByPort[options.Port] = evidence;
            options.Hook.Report(Merge(ByPort));
        }
    }

    /// <summary>Completes a server's report on its keys, once its users and settings are copied and compared too.</summary>
    public static void Complete(Options options, IEnumerable<string> repaired)
    {
        lock (Reporting)
        {
            Evidence keys = ByPort[options.Port];
            string method = keys.Method == "nothing" ? "users and settings" : $"{keys.Method}; functions, users and settings";
            Report(options, keys with { Method = method, Repaired = [.. repaired.Union(keys.Repaired)] });
        }
    }

    /// <summary>The coverage is the lowest, since a server without a comparison has no known size.</summary>
    public static Evidence Merge(IReadOnlyDictionary<int, Evidence> byPort)
    {
        List<Evidence> all = [.. byPort.Values];
        return new(
            all.MaxBy(each => each.Coverage)!.Method,
            all.Sum(each => each.Objects),
            all.Sum(each => each.Items),
            all.Sum(each => each.Bytes),
            all.Min(each => each.Coverage)
        )
        {
            Differences = Join(each => each.Differences),
            Repaired = Join(each => each.Repaired),
            NotCompared = Join(each => each.NotCompared),
        };

        List<string> Join(Func<Evidence, IEnumerable<string>> list) =>
            [
                .. byPort.SelectMany(server =>
                    list(server.Value).Select(text => all.Count > 1 ? $"port {server.Key} {text}" : text)
                ),
            ];
    }
}
