using System.Text;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Recipes;

/// <summary>Copies a recipe into a release folder. It replaces only the unchanged files of an earlier copy.</summary>
internal static class RecipeCopy
{
    /// <summary>The file that marks a copy of a recipe, and lists its files.</summary>
    public const string ChecksumsName = ".vm-recipe";

    /// <summary>Whether a release has a copy of a recipe.</summary>
    public static bool IsIn(ReleaseManifest release) =>
        release.Files.Any(file => file.Path == $"{Recipe.FolderName}/{ChecksumsName}");

    /// <summary>Copies the recipe and builds the release. If that fails, the previous copy is restored.</summary>
    /// <param name="recipe">The recipe.</param>
    /// <param name="release">The release folder, which is created if necessary.</param>
    /// <param name="build">Builds the release.</param>
    /// <exception cref="ReleaseException">The user's own files are in the way.</exception>
    public static T Apply<T>(Recipe recipe, string release, Func<T> build)
    {
        string folder = Path.Combine(release, Recipe.FolderName);
        string[] checksums = [.. recipe.Files.Select(file => file.ChecksumLine)];
        RecipeFile[] previous = ReadReplaceable(folder, checksums);
        bool isNew = !Directory.Exists(release);
        Directory.CreateDirectory(release);
        try
        {
            Replace(folder, [new(ChecksumsName, Encoding.UTF8.GetBytes(string.Join('\n', checksums) + '\n')), .. recipe.Files]);
            return build();
        }
        catch
        {
            Replace(folder, previous);
            if (isNew && !Directory.EnumerateFileSystemEntries(release).Any())
                Directory.Delete(release);
            throw;
        }
    }

    private static RecipeFile[] ReadReplaceable(string folder, string[] checksums)
    {
        if (File.Exists(folder) || new DirectoryInfo(folder).LinkTarget is not null)
            throw Conflict(folder);
        if (!Directory.Exists(folder))
            return [];
        string list = Path.Combine(folder, ChecksumsName);
        HashSet<string> known = [.. checksums, .. File.Exists(list) ? File.ReadAllLines(list) : []];
        return
        [
            .. RecipeFile
                .ReadAll(folder)
                .Select(file =>
                    file.Name == ChecksumsName || known.Contains(file.ChecksumLine)
                        ? file
                        : throw Conflict(Path.Combine(folder, file.Name))
                ),
        ];
    }

    private static void Replace(string folder, RecipeFile[] files)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        foreach (RecipeFile file in files)
            file.WriteTo(folder);
    }

    private static ReleaseException Conflict(string path) =>
        new(
            ReleaseErrorKind.RecipeConflict,
            path,
            $"Nothing was changed: -Recipe replaces the folder '{Recipe.FolderName}', but '{path}' was edited or is not from "
                + "a recipe. Move it elsewhere. To use your own script, name it with -Start or a hook parameter."
        );
}
