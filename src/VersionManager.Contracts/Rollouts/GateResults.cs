namespace VersionManager.Contracts.Rollouts;

/// <summary>Derives the other outcomes from a result that describes the measurement.</summary>
internal static class GateResults
{
    private const int Listed = 5;

    public static GateResult Failed(this GateResult result) => result with { Outcome = GateOutcome.Failed };

    public static GateResult Inconclusive(this GateResult result, string why) =>
        result.Note(why) with
        {
            Outcome = GateOutcome.Inconclusive,
        };

    public static GateResult Note(this GateResult result, string note) => result with { Message = $"{result.Message} {note}" };

    /// <summary>Says why a value above its limit has passed.</summary>
    public static GateResult Explain(this GateResult result, string why) =>
        result.Outcome == GateOutcome.Passed && result.Value > result.Limit ? result.Note(why) : result;

    /// <summary>The first few names, and the number of the others.</summary>
    public static string List(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(Listed)) + (names.Count > Listed ? $" and {names.Count - Listed} more" : "");
}
