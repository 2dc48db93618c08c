using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Hooks;

public static class FindingExtensions
{
    /// <summary>
    /// Returns the findings without duplicates, unless one is a refusal. The caller passes the warnings on to
    /// <see cref="Report"/> or to a plan, which refuse those that lack consent.
    /// </summary>
    /// <exception cref="HookException">It names all refusals.</exception>
    public static Finding[] Require(this IEnumerable<Finding> findings)
    {
        Finding[] all = [.. findings.Distinct()];
        return all.Texts(Severity.Refusal) is [_, ..] refusals ? throw new HookException(string.Join(' ', refusals)) : all;
    }

    /// <summary>Prints the notes and warnings, and then fails if there are refusals, or harms that lack consent.</summary>
    public static void Report(this Hook hook, IEnumerable<Finding> findings)
    {
        Finding[] all = hook.Consent.Judge(findings.Distinct());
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
