using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Rules;

/// <summary>The result of a decision. Refusals and warnings come from a <see cref="Rule"/>; notes need no id.</summary>
internal sealed record Finding(string? Id, Severity Severity, string Message)
{
    public PlanTopic Topic { get; init; }

    public static Finding Note(string message) => new(null, Severity.Note, message);

    /// <summary>One line of a cutover's plan.</summary>
    public static Finding Fact(PlanTopic topic, string message) => Note(message) with { Topic = topic };

    public override string ToString() =>
        Id is null ? Message
        : Severity == Severity.Note ? $"{Message} [{Aliases.CommonIds.GetValueOrDefault(Id, Id)}]"
        : $"{Message} {Aliases.Label(Id)}";
}

internal static class FindingExtensions
{
    /// <summary>Returns the findings without duplicates, unless one is a refusal.</summary>
    /// <exception cref="HookException">It names all refusals.</exception>
    public static Finding[] Require(this IEnumerable<Finding> findings)
    {
        Finding[] all = [.. findings.Distinct()];
        return all.Texts(Severity.Refusal) is [_, ..] refusals ? throw new HookException(string.Join(' ', refusals)) : all;
    }

    public static string[] Texts(this IEnumerable<Finding> findings, Severity severity) =>
        [.. from finding in findings where finding.Severity == severity select finding.ToString()];

    /// <summary>Prints the notes and warnings, and then fails if there are refusals.</summary>
    public static void Report(this Hook hook, IEnumerable<Finding> findings)
    {
        Finding[] all = [.. findings.Distinct()];
        foreach (Finding finding in all)
        {
            if (finding.Severity == Severity.Warning)
                hook.Warn(finding.ToString());
            else if (finding.Severity == Severity.Note)
                hook.Print(finding.Message);
        }
        all.Require();
    }
}
