using System.Text.RegularExpressions;

namespace VersionManager.Contracts.Findings;

/// <summary>
/// The harmful findings that an operator has accepted. Each name is a finding's id, an id and one subject as in
/// <c>CodeRunsAsSuperuser:alice</c>, or a kind of <see cref="Harm"/>.
/// </summary>
public sealed partial class Consent
{
    /// <summary>The setting, or variable of a release, with the names that hold for every command and automatic
    /// cutover.</summary>
    public const string Setting = "ACCEPT_FINDINGS";

    private readonly SortedSet<string> _names;

    private Consent(IEnumerable<string> names) => _names = new(names, StringComparer.Ordinal);

    /// <summary>Accepts nothing.</summary>
    public static Consent None { get; } = new([]);

    /// <summary>The accepted names, sorted.</summary>
    public IReadOnlyList<string> Names => [.. _names];

    /// <summary>The names for a request or a stored record, which leave out an empty list.</summary>
    public IReadOnlyList<string>? NamesOrNull => _names.Count == 0 ? null : Names;

    /// <summary>Accepts these names. One that is malformed accepts nothing.</summary>
    public static Consent Of(IEnumerable<string>? names) => new((names ?? []).Where(IsName));

    /// <summary>Whether the text has the form of one name.</summary>
    public static bool IsName(string? text) => text is not null && Name().IsMatch(text);

    /// <summary>Reads names that are separated by commas or white space.</summary>
    public static Consent Parse(string? text) => Of(text?.Split([',', ' ', '\t', '\r', '\n']));

    /// <summary>Also accepts a whole kind of harm, if <paramref name="isAccepted"/> is set.</summary>
    public Consent With(Harm harm, bool isAccepted = true) => isAccepted ? new([.. _names, harm.ToString()]) : this;

    /// <summary>Also accepts these names.</summary>
    public Consent With(IEnumerable<string>? names) => Of([.. _names, .. names ?? []]);

    /// <summary>Whether the whole kind of harm is accepted.</summary>
    public bool Accepts(Harm harm) => harm == Harm.None || Has(harm.ToString(), subject: null);

    /// <summary>Whether every finding of this rule is accepted.</summary>
    public bool Accepts(Rule rule) => Accepts(rule.Harm) || Has(rule.Id, subject: null);

    /// <summary>Whether the finding stops the command. Every front end and recipe decides that here.</summary>
    public bool Refuses(Finding finding) => finding.Severity == Severity.Refusal || Missing(finding).Length > 0;

    /// <summary>Turns each harmful warning that is not accepted into a refusal, which lists the names that accept it.</summary>
    public Finding[] Judge(IEnumerable<Finding> findings) =>
        [
            .. from finding in findings
            let missing = Missing(finding)
            select missing is [] ? finding : finding with { Severity = Severity.Refusal, AcceptWith = missing },
        ];

    /// <summary>The form that <see cref="Parse"/> reads.</summary>
    public override string ToString() => string.Join(',', _names);

    private string[] Missing(Finding finding)
    {
        if (finding.Severity != Severity.Warning || Accepts(finding.Harm) || Has(finding.Id!, subject: null))
            return [];
        if (finding.Subjects is [])
            return [finding.Id!];
        IEnumerable<string> subjects = finding.Subjects.Select(Uri.EscapeDataString);
        return [.. from subject in subjects where !Has(finding.Id!, subject) select $"{finding.Id}:{subject}"];
    }

    // PowerShell's users expect ids to ignore case. Subjects, such as roles, can differ only in case.
    private bool Has(string id, string? subject) =>
        _names
            .Select(name => name.Split(':', 2))
            .Any(parts => parts[0].Equals(id, StringComparison.OrdinalIgnoreCase) && parts.ElementAtOrDefault(1) == subject);

    // A subject is percent-encoded, so a name is one word in a shell and in a list.
    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9]{0,63}(:[A-Za-z0-9%._~-]{1,1024})?\z")]
    private static partial Regex Name();
}
