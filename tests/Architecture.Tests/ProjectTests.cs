using System.Xml.Linq;

namespace Architecture.Tests;

/// <summary>The projects reference each other as the table in docs/internals/source-layout.md says.</summary>
public sealed class ProjectTests
{
    [Fact]
    public void References_OfEachProject_AreThoseOfItsRow()
    {
        IEnumerable<string> documented =
            from line in File.ReadLines(Path.Combine(Repository.Root, "docs/internals/source-layout.md"))
            where line.StartsWith("| `", StringComparison.Ordinal)
            let cells = line.Replace("`", "").Split('|', StringSplitOptions.TrimEntries)
            select $"{cells[1]}: {cells[3]}";

        IEnumerable<string> declared =
            from folder in Directory.GetDirectories(Path.Combine(Repository.Root, "src"))
            from file in Directory.GetFiles(folder, "*.csproj")
            select $"{NameOf(file)}: {string.Join(", ", ReferencesOf(file))}";

        Assert.Equal(documented.Order(StringComparer.Ordinal), declared.Order(StringComparer.Ordinal));
    }

    private static IEnumerable<string> ReferencesOf(string file) =>
        XDocument
            .Load(file)
            .Descendants("ProjectReference")
            .Attributes("Include")
            .Select(include => NameOf(include.Value))
            .Order(StringComparer.Ordinal);

    private static string NameOf(string file) => Path.GetFileNameWithoutExtension(file).Replace("VersionManager.", "");
}
