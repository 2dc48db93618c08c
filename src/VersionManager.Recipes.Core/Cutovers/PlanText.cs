using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Cutovers;

/// <summary>The end of a check hook's output. See docs/reference/cutover-hooks.md.</summary>
public static class PlanText
{
    // The daemon keeps only the end of the output, and the warnings come before these lines.
    private const int FactsPerTopic = 12,
        LongestFact = 400,
        LongestSummary = 2000;

    /// <summary>A line for each fact, and then all in one line, which is the note of a cutover or a rehearsal.</summary>
    public static IEnumerable<string> Lines(IEnumerable<Finding> facts)
    {
        List<string> all = [];
        foreach (IGrouping<PlanTopic, Finding> topic in facts.Distinct().GroupBy(fact => fact.Topic).OrderBy(same => same.Key))
        {
            List<string> texts = [.. topic.Take(FactsPerTopic).Select(Sentence)];
            if (topic.Count() > FactsPerTopic)
                texts.Add($"And {topic.Count() - FactsPerTopic} more.");
            foreach (string text in texts)
                yield return $"plan: {topic.Key.ToString().ToLowerInvariant()} {text}";
            all.AddRange(texts);
        }
        if (all.Count > 0)
            yield return Shorten(string.Join(' ', all), LongestSummary);
    }

    private static string Sentence(Finding fact)
    {
        string text = Shorten(Hook.OneLine(fact.Message), LongestFact);
        return $"{fact with { Message = char.ToUpperInvariant(text[0]) + text[1..] + (text.EndsWith('.') ? "" : ".") }}";
    }

    private static string Shorten(string text, int length) => text.Length <= length ? text : $"{text[..length]}...";
}
