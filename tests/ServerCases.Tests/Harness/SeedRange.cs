using System.Globalization;

namespace VersionManager.ServerCases.Harness;

/// <summary>The seeds of a test. VM_SEED is the first, and VM_SEED_COUNT their number.</summary>
public static class SeedRange
{
    public static int Count(int usual) => Number("VM_SEED_COUNT") ?? usual;

    public static int[] Of(int usualCount) => [.. Enumerable.Range(Number("VM_SEED") ?? 1, Count(usualCount))];

    private static int? Number(string name) =>
        Environment.GetEnvironmentVariable(name) is [_, ..] text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
