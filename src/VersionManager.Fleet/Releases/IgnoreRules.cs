using VersionManager.Contracts;

namespace VersionManager.Fleet.Releases;

/// <summary>The exclusions in effect in one folder: the ignore files in and above it, and <c>-Exclude</c>.</summary>
internal sealed class IgnoreRules
{
    public const string FileName = ".releaseignore";

    // In both lists, the first match decides.
    private readonly Rule[] _parameters;
    private readonly Rule[] _files;

    private IgnoreRules(Rule[] parameters, Rule[] files) => (_parameters, _files) = (parameters, files);

    /// <summary>The rules of <c>-Exclude</c>, which take precedence over every ignore file.</summary>
    /// <exception cref="ReleaseException">A pattern is invalid.</exception>
    public static IgnoreRules Of(string folder, IEnumerable<string> exclude) =>
        new(Parse(exclude.Select(pattern => FromShell(folder, pattern)), depth: 0, folder, _ => "-Exclude"), []);

    /// <summary>Adds a folder's ignore file, if it has one.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="depth">How many levels it is below the release folder.</param>
    /// <exception cref="ReleaseException">A pattern is invalid.</exception>
    public IgnoreRules Enter(string folder, int depth)
    {
        string file = Path.Combine(folder, FileName);
        if (!File.Exists(file))
            return this;
        try
        {
            Rule[] rules = Parse(TextFile.ReadText(file).Split('\n'), depth, file, line => $"{file}, line {line}");
            return new IgnoreRules(_parameters, [.. rules, .. _files]);
        }
        catch (FileLimitException error)
        {
            throw new ReleaseException(ReleaseErrorKind.InvalidExclusion, file, error.Message, error);
        }
    }

    public bool Excludes(LocalEntry entry) => Matches(entry).FirstOrDefault() is { Pattern.IsNegated: false };

    /// <summary>Whether a pattern with this text includes the entry. <c>!src/**</c> does not ask for <c>src/.env</c>.</summary>
    public bool Names(LocalEntry entry, string text) =>
        Matches(entry).Any(rule => rule.Pattern.IsNegated && rule.Line.Contains(text, StringComparison.Ordinal));

    private IEnumerable<Rule> Matches(LocalEntry entry)
    {
        string[] path = entry.Path.Split('/');
        return _parameters.Concat(_files).Where(rule => rule.Pattern.Matches(path.AsSpan(rule.Depth), entry.IsFolder));
    }

    // Tab completion and Get-ChildItem produce paths such as .\logs\ and /home/me/shop/logs.
    private static string FromShell(string folder, string pattern)
    {
        folder = Path.TrimEndingDirectorySeparator(folder);
        if (pattern.StartsWith(folder + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            pattern = pattern[folder.Length..];
        pattern = pattern.Replace(Path.DirectorySeparatorChar, '/');
        return pattern switch
        {
            ['.', '/', ..] => pattern[1..],
            ['#', ..] => '\\' + pattern,
            _ => pattern,
        };
    }

    private static Rule[] Parse(IEnumerable<string> lines, int depth, string path, Func<int, string> location)
    {
        var rules = new Stack<Rule>();
        foreach ((string line, int number) in lines.Select((line, index) => (line, index + 1)))
        {
            try
            {
                if (line.Contains('\uFFFD') && !line.StartsWith('#'))
                    throw new FormatException("is not valid Unicode. Save the file as UTF-8.");
                if (IgnorePattern.Parse(line) is { } pattern)
                    rules.Push(new Rule(pattern, depth, line));
                if (IgnorePattern.ParseAsPath(line) is { } alternative)
                    rules.Push(new Rule(alternative, depth, line));
            }
            catch (FormatException error)
            {
                throw new ReleaseException(
                    ReleaseErrorKind.InvalidExclusion,
                    path,
                    $"{location(number)}: '{line}' {error.Message}",
                    error
                );
            }
        }
        return [.. rules];
    }

    private sealed record Rule(IgnorePattern Pattern, int Depth, string Line);
}
