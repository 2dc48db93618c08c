using VersionManager.Contracts.Control;
using static System.FormattableString;

namespace VersionManager.Fleet;

/// <summary>Describes what hooks have compared.</summary>
internal static class VerificationText
{
    /// <summary>One line about a cutover's records, which are null if its daemon does not report them.</summary>
    public static string Summary(IReadOnlyList<VerificationInfo>? records)
    {
        if (records is null)
            return "Unknown. This daemon does not report comparisons.";
        if (records.Count == 0)
            return "Nothing was compared.";
        // Later phases repeat a part of the data, and members hold the same data, so sums would overstate it.
        VerificationInfo largest = records.Reverse().MaxBy(record => (record.Items, record.Objects))!;
        // What a waiting copy leaves for the pause has been compared once that is over.
        bool hasPaused = records.Any(record => record.Phase is "final" or "verify");
        string? notCompared = Count(record => hasPaused && record.Phase == "waiting" ? [] : record.NotCompared, "not compared");
        string share = largest.Coverage >= 1 && notCompared is not null ? "partly" : Percent(largest.Coverage);
        string?[] parts =
        [
            Invariant($"{largest.Items:N0} items in {largest.Objects:N0} objects, {share} verified"),
            Count(record => record.Differences, "different"),
            Count(record => record.Repaired, "repaired"),
            notCompared,
        ];
        return string.Join(", ", parts.OfType<string>()) + ".";

        string? Count(Func<VerificationInfo, IEnumerable<string>> list, string what) =>
            records.SelectMany(list).Distinct().Sum(ObjectsIn) is > 0 and var count ? Invariant($"{count:N0} {what}") : null;
    }

    /// <summary>Rounds down, so that only a complete comparison reads 100%.</summary>
    public static string Percent(double coverage) => Invariant($"{Math.Floor((decimal)coverage * 1000) / 10:0.#}%");

    private static long ObjectsIn(string entry) =>
        entry.Split(' ') is [var number, "more"] && int.TryParse(number, out int count) ? count : 1;
}
