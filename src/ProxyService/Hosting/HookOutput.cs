using System.Text.RegularExpressions;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Guests.Model;
using VersionManager.Guests.Protocol;
using VersionManager.Kernel.Files;

namespace VersionManager.ProxyService.Hosting;

/// <summary>What a hook wrote.</summary>
internal static partial class HookOutput
{
    /// <summary>A check may have to name many tables.</summary>
    public const int LongestNote = 1800;

    private const int LongestWarning = 1000,
        MaximalWarnings = 50,
        MaximalFacts = 60,
        LoggedLines = 50;
    private const string WarningPrefix = "warning: ";

    /// <summary>What a check hook that succeeded has to say.</summary>
    public static CheckReport Report(CommandResult result)
    {
        string[] lines = Lines(result);
        string[] warnings = [.. lines.Where(IsWarning).Select(line => Shorten(line[WarningPrefix.Length..], LongestWarning))];
        return new CheckReport(
            lines.LastOrDefault(line => !IsWarning(line)) is { } note ? Shorten(note, LongestNote) : null,
            warnings.Length <= MaximalWarnings
                ? warnings
                : [.. warnings[..MaximalWarnings], $"{warnings.Length - MaximalWarnings} more warnings are not shown."]
        )
        {
            Clients = [.. result.Output.Split('\n').Select(ClientLines.Parse).OfType<PlannedClients>()],
            Facts = [.. lines.Select(ParseFact).OfType<PlanFact>().Take(MaximalFacts)],
        };
    }

    /// <summary>Why a hook failed: its timeout, the cause in its stack trace, or its last line, shortened.</summary>
    public static string LastLine(CommandResult result, int limit)
    {
        if (result.TimedOut)
            return "It took too long and was killed.";
        if (ErrorOutput.FindCause(result.Output) is { } cause)
            return Shorten(cause, LongestNote);
        string[] lines = Lines(result);
        return Shorten(lines.LastOrDefault(line => !IsWarning(line)) ?? lines.LastOrDefault() ?? "it wrote nothing.", limit);
    }

    /// <summary>The lines of the output, with their indentation.</summary>
    public static IEnumerable<string> Text(CommandResult result) =>
        result.Output.Split('\n').Select(line => line.TrimEnd()).Where(line => line is not "");

    /// <summary>The last lines of the output, with about <paramref name="limit"/> characters at most.</summary>
    public static string Tail(CommandResult result, int limit)
    {
        string text = string.Join('\n', Text(result));
        return text.Length <= limit ? text : $"...{text[^limit..]}";
    }

    /// <summary>The lines for the daemon's log. The other hooks run every few seconds, or for single requests.</summary>
    public static IEnumerable<string> ToLog(string hook, CommandResult result) =>
        "check migrate reverse pause deactivate verify activate resume cleanup rejoin".Split(' ').Contains(hook)
            ? Lines(result).TakeLast(LoggedLines).Select(line => TerminalText.EscapeLine(Shorten(line, LongestNote)))
            : [];

    private static string[] Lines(CommandResult result) =>
        [
            .. result
                .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Where(line => CommandOutput.ParseProgress(line) is null && ClientLines.Parse(line) is null),
        ];

    private static PlanFact? ParseFact(string line) =>
        line.Split(' ', 3) is ["plan:", ("copy" or "pause" or "clients" or "rollback") and var topic, var text]
            ? new(topic, Shorten(text, LongestWarning))
            : null;

    private static bool IsWarning(string line) => line.StartsWith(WarningPrefix, StringComparison.Ordinal);

    private static string Shorten(string line, int limit) =>
        line.Length <= limit ? line : $"{line[..limit]}...{FindingId().Match(line)}";

    [GeneratedRegex(@"( \[[A-Za-z0-9]{1,64}\]){1,2}$")]
    private static partial Regex FindingId();
}

/// <summary>The output of a check hook that succeeded.</summary>
/// <param name="Note">Its last line that is no warning; null for none.</param>
/// <param name="Warnings">The lines that it marked as warnings.</param>
internal sealed record CheckReport(string? Note, IReadOnlyList<string> Warnings)
{
    /// <summary>The source's open connections.</summary>
    public IReadOnlyList<PlannedClients> Clients { get; init; } = [];

    /// <summary>The lines of the plan, which take the place of the note.</summary>
    public IReadOnlyList<PlanFact> Facts { get; init; } = [];

    /// <summary>What the daemon itself has found. These become warnings once they are judged.</summary>
    public IReadOnlyList<Finding> Findings { get; init; } = [];

    /// <summary>The report where no hook ran.</summary>
    public static CheckReport None { get; } = new(null, []);
}
