using System.Text.RegularExpressions;

namespace VersionManager.Recipes.Postgresql.HostEdits;

/// <summary>Looks for the libraries of a *_preload_libraries setting as the server does.</summary>
/// <param name="Libdir">What $libdir stands for.</param>
/// <param name="SearchPath">The value of dynamic_library_path.</param>
/// <param name="Data">The data directory, where relative paths start.</param>
internal sealed partial record PreloadedLibraries(string Libdir, string SearchPath, string Data)
{
    public static bool IsList(string name) =>
        name is "shared_preload_libraries" or "session_preload_libraries" or "local_preload_libraries";

    /// <summary>The first library of a setting's list that has no file, or null.</summary>
    public string? FindMissing(string name, string list, Func<string, bool> exists) =>
        Item()
            .Matches(list)
            .Select(item => item.Groups["library"].Value.Replace("\"\"", "\""))
            .FirstOrDefault(library => !Places(name, library).Select(Expand).Any(file => exists(file) || exists($"{file}.so")));

    private IEnumerable<string> Places(string name, string library)
    {
        if (library.Contains('/'))
            return [library];
        if (name == "local_preload_libraries")
            return [$"$libdir/plugins/{library}"];
        return SearchPath.Split(':').Select(folder => Path.Join(folder, library));
    }

    private string Expand(string file) =>
        Path.Combine(Data, file.StartsWith("$libdir/", StringComparison.Ordinal) ? Libdir + file["$libdir".Length..] : file);

    [GeneratedRegex("""(?:"(?<library>([^"]|"")*)")|(?<library>[^,\s]([^,]*[^,\s])?)""")]
    private static partial Regex Item();
}
