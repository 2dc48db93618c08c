namespace VersionManager.Fleet.Distributions;

/// <summary>What a node has installed, and what its apt sources offer for another suite.</summary>
/// <param name="text">The output of <c>observe.sh</c>: a kind and a value on each line.</param>
internal sealed class DistributionFacts(string text)
{
    private readonly ILookup<string, string> _values = text.Split('\n')
        .Select(line => line.Split(' ', 2))
        .Where(parts => parts.Length == 2)
        .ToLookup(parts => parts[0], parts => parts[1]);

    /// <summary>The node's own suite.</summary>
    public string Present => _values["present"].FirstOrDefault("");

    /// <summary>The free space for the installation.</summary>
    public long FreeMegabytes => long.TryParse(_values["free"].FirstOrDefault(), out long free) ? free : 0;

    /// <summary>The names of the source files that work for the other suite.</summary>
    public IEnumerable<string> Sources => _values["source"];

    /// <summary>The names of the others, each with apt's error.</summary>
    public IEnumerable<string> Unreachable => _values["unreachable"];

    /// <summary>The packages of the other suite.</summary>
    public IEnumerable<string> Available => _values["available"];

    /// <summary>The packages on which its package <c>postgresql</c> depends.</summary>
    public IEnumerable<string> Defaults => _values["default"];

    /// <summary>The upstream version of a server's package in the other suite; null if it is unknown.</summary>
    public Version? VersionOf(string package) =>
        _values["version"].FirstOrDefault(line => line.StartsWith($"{package} ", StringComparison.Ordinal)) is { } line
        && Version.TryParse(line[(package.Length + 1)..].Split(':')[^1].Split('-', '+', '~')[0], out Version? version)
            ? version
            : null;

    public IEnumerable<string> Installed => _values["installed"];

    /// <summary>The installed packages that have files in the folders of the server's extensions.</summary>
    public IEnumerable<string> Owners => _values["owner"].Distinct();

    /// <summary>The files there that belong to no package.</summary>
    public IEnumerable<string> Unowned => _values["unowned"];
}
