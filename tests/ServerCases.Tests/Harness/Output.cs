using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace VersionManager.ServerCases.Harness;

/// <summary>The exit status of a program, and its standard output and error together.</summary>
public sealed partial record Output(int ExitCode, string Text)
{
    public string[] Lines => Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Of a hook: the cause of its failure, the plan of a check, or the report of <c>follow</c>.</summary>
    public string LastLine => Lines.LastOrDefault() ?? "";

    /// <summary>The refusals and warnings that a hook has printed.</summary>
    public IEnumerable<(string Id, string Message)> Findings =>
        from match in FindingPattern().Matches(Text)
        select (match.Groups["id"].Value, match.Groups["message"].Value.Trim());

    /// <summary>The last comparison that a hook has reported; null if there is none.</summary>
    public Verification? Verification =>
        Lines.LastOrDefault(line => line.StartsWith("{\"verification\":", StringComparison.Ordinal)) is string report
            ? Verification.Parse(JsonNode.Parse(report)!["verification"]!)
            : null;

    /// <summary>Throws <see cref="CommandException"/> unless the program has succeeded.</summary>
    public Output Require(string what) => ExitCode == 0 ? this : throw new CommandException(what, this);

    [GeneratedRegex(@"(?:^|\G)(?<message>.+?)(?: \[(?<id>[A-Z][A-Za-z0-9]+)\])+", RegexOptions.Multiline)]
    private static partial Regex FindingPattern();
}
