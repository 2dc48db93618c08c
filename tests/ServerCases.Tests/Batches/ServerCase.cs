namespace VersionManager.ServerCases.Batches;

/// <summary>A folder in <c>cases</c>. docs/internals/testing.md describes its files.</summary>
public sealed class ServerCase
{
    private readonly string _folder;

    private ServerCase(string folder)
    {
        _folder = folder;
        Name = Path.GetFileName(folder);
        string[] lines = [.. File.ReadLines($"{folder}/expect").Where(line => line is not ("" or ['#', ..]))];
        IsSwitched = lines.Contains("same");
        Findings =
        [
            .. from line in lines
            where line != "same"
            let words = line.Split(' ', 2)
            select (words[0], words.ElementAtOrDefault(1) ?? ""),
        ];
        if (IsSwitched ? Script("read") is null : Findings.Length == 0)
            throw new InvalidDataException($"{folder} checks nothing. It needs a finding's id, or 'same' and a read script.");
    }

    public string Name { get; }

    /// <summary>Its name as an identifier, for its database or the prefix of its keys.</summary>
    public string Scope => Name.Replace('-', '_');

    /// <summary>Whether clients must read the same after a switch. If not, the check must refuse the case.</summary>
    public bool IsSwitched { get; }

    /// <summary>What the check must report: each id, with a part of its message.</summary>
    public (string Id, string Text)[] Findings { get; }

    /// <summary>The cases of a batch. If VM_CASE is set, only those that it names.</summary>
    /// <param name="recipe">The folder in <c>cases</c>.</param>
    /// <param name="batch">A case with a file <c>only</c> is in the batches that it lists, and any other case in all.</param>
    public static ServerCase[] Find(string recipe, string batch)
    {
        string[]? chosen = Environment.GetEnvironmentVariable("VM_CASE")?.Split(',', StringSplitOptions.RemoveEmptyEntries);
        return
        [
            .. from folder in Directory.GetDirectories(Checkout.OwnPath($"cases/{recipe}")).Order(StringComparer.Ordinal)
            where chosen is null or [] || chosen.Contains($"{recipe}/{Path.GetFileName(folder)}")
            where !File.Exists($"{folder}/only") || File.ReadLines($"{folder}/only").Contains(batch)
            select new ServerCase(folder),
        ];
    }

    /// <summary>The path, inside a guest, of a script such as <c>setup</c>; null if the case has none.</summary>
    public string? Script(string step) =>
        Directory.GetFiles(_folder, $"{step}.*").SingleOrDefault() is string path
            ? Path.Join("/run/tests", Path.GetRelativePath(Checkout.PathOf("tests"), path))
            : null;
}
