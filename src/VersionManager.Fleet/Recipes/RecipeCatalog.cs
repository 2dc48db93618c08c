using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Recipes;

/// <summary>The recipes in a folder: each subfolder that has a <c>recipe.json</c>.</summary>
internal sealed class RecipeCatalog(string folder)
{
    private const string DefaultsName = "recipe.json";

    /// <summary>The module's own recipes. This assembly is in the module's <c>bin/dependencies</c>.</summary>
    public static RecipeCatalog BuiltIn { get; } =
        new(Path.GetFullPath("../../recipes", Path.GetDirectoryName(typeof(RecipeCatalog).Assembly.Location)!));

    /// <summary>The recipes' names, sorted.</summary>
    public IReadOnlyList<string> Names =>
        [
            .. (Directory.Exists(folder) ? new DirectoryInfo(folder).GetDirectories() : [])
                .Where(recipe => File.Exists(Path.Combine(recipe.FullName, DefaultsName)))
                .Select(recipe => recipe.Name)
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Reads a recipe, whatever the case of its name.</summary>
    /// <exception cref="ReleaseException">There is no such recipe, or it is malformed.</exception>
    public Recipe Load(string name)
    {
        string source = Path.Combine(folder, Find(name));
        string path = Path.Combine(source, DefaultsName);
        RecipeFile[] files = [.. RecipeFile.ReadAll(source).Where(file => file.Name != DefaultsName)];
        try
        {
            ReadOnlySpan<byte> json = TextFile.ToUtf8(File.ReadAllBytes(path)).Span;
            if (JsonSyntax.FindError(json) is { } syntax)
                throw new JsonException(syntax.ToString());
            JsonObject fields = JsonNode.Parse(json) as JsonObject ?? throw new JsonException("It must be a JSON object.");
            ReleaseManifest defaults = ReadAsRelease(fields, files);
            return new Recipe(defaults, fields.ContainsKey("user") ? defaults.User : null, files);
        }
        catch (Exception error) when (error is JsonException or ArgumentException or ReleaseFormatException)
        {
            throw new ReleaseException(ReleaseErrorKind.InvalidRelease, path, $"'{path}' is invalid. {error.Message}", error);
        }
    }

    /// <summary>The recipe of which a release has a copy, also one made by an earlier module; null if it has none.</summary>
    public Recipe? Identify(ReleaseManifest release)
    {
        HashSet<string> paths = [.. release.Files.Select(file => file.Path)];
        return RecipeCopy.IsIn(release)
            ? Names.Select(Load).MaxBy(recipe => recipe.Files.Count(file => paths.Contains($"{Recipe.FolderName}/{file.Name}")))
            : null;
    }

    private string Find(string name) =>
        Names.FirstOrDefault(known => known.Equals(name, StringComparison.OrdinalIgnoreCase))
        ?? throw new ReleaseException(
            ReleaseErrorKind.RecipeNotFound,
            folder,
            $"There is no recipe '{name}'. "
                + (
                    Names.Count > 0
                        ? $"Choose one of: {string.Join(", ", Names)}."
                        : $"'{folder}' has none: reinstall the module."
                )
        );

    // With the required fields added, the reader of release.json validates the recipe.
    private static ReleaseManifest ReadAsRelease(JsonObject fields, RecipeFile[] files)
    {
        fields["application"] = "recipe";
        fields["version"] = "1.0";
        fields["files"] = new JsonArray([.. files.Select(EntryOf)]);
        try
        {
            return ReleaseManifestReader.Read(Encoding.UTF8.GetBytes(fields.ToJsonString()));
        }
        catch (ReleaseFormatException error)
        {
            // The lines are those of the generated document.
            throw new ReleaseFormatException([.. error.Faults.Select(fault => fault with { Line = null })]);
        }
    }

    private static JsonObject EntryOf(RecipeFile file) =>
        new()
        {
            ["path"] = $"{Recipe.FolderName}/{file.Name}",
            ["mode"] = FileModes.Text(file.Mode),
            ["size"] = file.Content.Length,
            ["sha256"] = file.Sha256,
        };
}
