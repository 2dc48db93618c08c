namespace VersionManager.Recipes.Etcd.Configuration;

/// <summary>
/// The values of etcd's flags in one version. As text, each line is a name, an origin and a value, separated by tabs. A later
/// value for a name replaces an earlier one.
/// </summary>
internal sealed class Settings
{
    public const string Default = "default";
    public const string Stated = "stated";
    public const string Observed = "observed";

    private readonly OrderedDictionary<string, (string Origin, string Value)> _entries = [];

    public IEnumerable<string> Names => _entries.Keys;

    /// <summary>Whether a missing name means that this etcd has no such flag.</summary>
    public bool IsComplete => _entries.Values.Any(entry => entry.Origin == Default);

    public string? this[string name] => _entries.GetValueOrDefault(name).Value;

    public static string VariableOf(string flag) => $"ETCD_{flag.ToUpperInvariant().Replace('-', '_')}";

    public static Settings Parse(string text)
    {
        var settings = new Settings();
        foreach (string line in text.Split('\n'))
        {
            if (line.Split('\t') is [string name, (Default or Stated or Observed) and string origin, string value])
                settings.Set(name, origin, value);
        }
        return settings;
    }

    /// <summary>The defaults in the output of <c>etcd --help</c>.</summary>
    public static Settings FromHelp(string help)
    {
        var settings = new Settings();
        foreach (string line in help.Split('\n'))
        {
            if (line.TrimStart().Split(' ', 2) is not [['-', '-', .. string name], string rest])
                continue;
            if (rest.Split('\'') is ["", string quoted, _, ..])
                settings.Set(name, Default, quoted);
            else if (rest is [>= '0' and <= '9', ..])
                settings.Set(name, Default, string.Concat(rest.TakeWhile(char.IsAsciiDigit)));
        }
        return settings;
    }

    public string? OriginOf(string name) => _entries.GetValueOrDefault(name).Origin;

    public void Set(string name, string origin, string value) => _entries[OneField(name)] = (origin, OneField(value));

    public Settings AddFlags(IReadOnlyList<string> arguments)
    {
        for (int i = 0; i < arguments.Count; i++)
        {
            string[] parts = arguments[i].TrimStart('-').Split('=', 2);
            if (parts.Length == 2)
                Set(parts[0], Stated, parts[1]);
            else if (i + 1 < arguments.Count && arguments[i + 1] is not ['-', '-' or (>= 'a' and <= 'z'), ..])
                Set(parts[0], Stated, arguments[++i]);
            else
                Set(parts[0], Stated, "true");
        }
        return this;
    }

    /// <summary>Whether the port for "client" or "peer" connections uses TLS.</summary>
    public bool HasTls(string purpose) =>
        OriginOf($"listen-{purpose}-urls") == Stated
            ? this[$"listen-{purpose}-urls"]!.StartsWith("https:", StringComparison.Ordinal)
            : this[purpose == "peer" ? "peer-cert-file" : "cert-file"] is { Length: > 0 };

    public override string ToString() =>
        string.Concat(_entries.Select(entry => $"{entry.Key}\t{entry.Value.Origin}\t{entry.Value.Value}\n"));

    public static string OneField(string text) => string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c));
}
