namespace VersionManager.Contracts;

/// <summary>An error in a JSON file that people edit.</summary>
/// <param name="Line">The line, from 1.</param>
/// <param name="Field">The field's path, such as <c>files[3].size</c>; empty for the whole document.</param>
/// <param name="Message">What is wrong, and how to fix it.</param>
public sealed record JsonError(int Line, string Field, string Message)
{
    /// <summary>Formats an error as <c>line 3: version: MESSAGE</c>, without the parts that are unknown.</summary>
    public static string Describe(int? line, string field, string message) =>
        TerminalText.EscapeLine((line is null ? "" : $"line {line}: ") + (field.Length == 0 ? "" : $"{field}: ") + message);

    /// <inheritdoc/>
    public override string ToString() => Describe(Line, Field, Message);
}
