using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace VersionManager.Recipes.Rules;

internal enum Severity
{
    /// <summary>Part of the plan that the operator sees.</summary>
    Note,
    Warning,
    Refusal,
}

/// <summary>The headings of a cutover's plan, in order.</summary>
internal enum PlanTopic
{
    Copy,
    Pause,
    Clients,
    Rollback,
}

/// <summary>A kind of finding. Declare it as a static field: its name is its id, and the manual lists all such fields.</summary>
/// <param name="Id">Unique among the shared rules and those of one recipe.</param>
/// <param name="Severity">What follows from it.</param>
/// <param name="Text">What was found. Placeholders such as <c>{table}</c> stand for the objects.</param>
/// <param name="Remedy">What the operator can do. It may have placeholders too.</param>
internal sealed partial record Rule(string Id, Severity Severity, string Text, string? Remedy)
{
    public string Template => Remedy is null ? Text : $"{Text} {Remedy}";

    public PlanTopic Topic { get; private init; }

    /// <summary>A line of a cutover's plan. Unlike a warning, it asks nothing of the operator.</summary>
    public static Rule Fact(PlanTopic topic, string text, [CallerMemberName] string id = "") =>
        new(id, Severity.Note, text, null) { Topic = topic };

    public static Rule Refusal(string text, string? remedy = null, [CallerMemberName] string id = "") =>
        new(id, Severity.Refusal, text, remedy);

    public static Rule Warning(string text, string? remedy = null, [CallerMemberName] string id = "") =>
        new(id, Severity.Warning, text, remedy);

    /// <summary>Takes a value for each placeholder, in the order of first use. A list of strings is joined by commas.</summary>
    public Finding Of(params ReadOnlySpan<object?> values)
    {
        List<string> names = [.. Placeholder().Matches(Template).Select(match => match.Value).Distinct()];
        if (names.Count != values.Length)
            throw new ArgumentException($"{Id} needs {names.Count} values, not {values.Length}.", nameof(values));
        string[] texts = [.. values.ToArray().Select(Format)];
        return new(Id, Severity, Placeholder().Replace(Template, match => texts[names.IndexOf(match.Value)])) { Topic = Topic };
    }

    /// <summary>Keeps an array from being taken for the values of several placeholders.</summary>
    public Finding Of(string[] names) => Of((object)names);

    private static string Format(object? value) =>
        value is IEnumerable<string> list ? string.Join(", ", list) : Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";

    [GeneratedRegex(@"\{[a-zA-Z]+\}")]
    private static partial Regex Placeholder();
}
