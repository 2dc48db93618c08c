using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Tests;

/// <summary>
/// The folder Check has the output of the recipe's scripts on PostgreSQL 15 with many hazards, and on 18 as the target. The lists
/// of settings and available extensions are shortened.
/// </summary>
internal static class CheckCases
{
    public static SwitchRequest Up(params string[] accepted) => new("1.0", "2.0", IsForward: true, accepted);

    public static SwitchRequest Back() => new("2.0", "1.0", IsForward: false, []);

    public static T Output<T>(string script, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(Recorded.Text($"Postgresql/Check/{script}.json"), type)!;

    public static void Expect(string ids, params IEnumerable<Finding?> findings) =>
        Assert.Equal(ids, findings.OfType<Finding>().Ids());

    public static void Says(string text, params IEnumerable<Finding> findings) =>
        Assert.Contains(text, string.Join('\n', findings));
}
