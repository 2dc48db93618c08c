using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace VersionManager.ServerCases.Harness;

/// <summary>A release with a recipe: the fields of release.json that matter to the recipe, and the operator's files.</summary>
/// <param name="Version">Such as 1.0.</param>
/// <param name="RecipeFolder">The folder with the recipe's scripts.</param>
public sealed record Release(string Version, string RecipeFolder)
{
    public ImmutableArray<string> Start { get; init; }

    public string User { get; init; } = "root";

    public ImmutableArray<string> Ports { get; init; }

    public ImmutableArray<string> State { get; init; }

    public bool ReadOnlyRoot { get; init; }

    public bool LoopbackClients { get; init; }

    /// <summary>The folder with its vmrecipe, if that is not the one under test.</summary>
    public string? ProgramFolder { get; init; }

    /// <summary>Whether it runs as a shadow, as in a rehearsal.</summary>
    public bool IsShadow { get; init; }

    public ImmutableDictionary<string, string[]> Hooks { get; init; } = [];

    public ImmutableDictionary<string, string> Environment { get; init; } = [];

    /// <summary>The texts of the operator's files, by path in the release. Those that end in .sh are executable.</summary>
    public ImmutableDictionary<string, string> Files { get; init; } = [];

    /// <summary>A release with the checkout's recipe and its defaults.</summary>
    public static Release Of(string recipe, string version)
    {
        string folder = Checkout.PathOf($"module/recipes/{recipe}");
        return FromManifest(version, folder, $"{folder}/recipe.json");
    }

    /// <summary>A release with the fields of a recipe.json or release.json, such as one that an earlier module made.</summary>
    public static Release FromManifest(string version, string recipeFolder, string manifestPath)
    {
        JsonNode manifest = JsonNode.Parse(File.ReadAllText(manifestPath))!;
        return new(version, recipeFolder)
        {
            Start = manifest["start"].Deserialize<ImmutableArray<string>>(),
            User = (string?)manifest["user"] ?? "root",
            Ports = manifest["ports"].Deserialize<ImmutableArray<string>>(),
            State = manifest["state"].Deserialize<ImmutableArray<string>>(),
            ReadOnlyRoot = (bool?)manifest["readOnlyRoot"] ?? false,
            LoopbackClients = (bool?)manifest["loopbackClients"] ?? false,
            Hooks = manifest["hooks"].Deserialize<ImmutableDictionary<string, string[]>>()!,
        };
    }

    public Release WithVariable(string name, string value) => this with { Environment = Environment.SetItem(name, value) };

    /// <summary>Adds lines to a file, which is created if necessary.</summary>
    public Release WithLines(string path, params string[] lines) =>
        this with
        {
            Files = Files.SetItem(path, Files.GetValueOrDefault(path) + string.Concat(lines.Select(line => line + '\n'))),
        };

    public Release WithHook(string name, params string[] command) => this with { Hooks = Hooks.SetItem(name, command) };
}
