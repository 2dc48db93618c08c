using System.Globalization;

namespace VersionManager.Recipes.Hooks;

/// <summary>A variable that configures a recipe. Declare it as a static field: the manual lists all such fields.</summary>
/// <param name="Name">The variable.</param>
/// <param name="Default">Its value if it is absent or empty.</param>
/// <param name="Meaning">A phrase for the manual, in Markdown.</param>
/// <param name="Values">The values that it accepts; empty for any.</param>
public sealed record Option(string Name, string? Default, string Meaning, params string[] Values)
{
    /// <exception cref="HookException">The value is not one of <see cref="Values"/>.</exception>
    public string? Text(Hook hook) =>
        hook[Name] switch
        {
            null => Default,
            string text when Values is [] || Values.Contains(text) => text,
            string text => throw Invalid($"{string.Join(", ", Values[..^1])} or {Values[^1]}", text),
        };

    /// <summary>A whole number of at most nine digits. Without a default, an absent one is 0.</summary>
    public int Number(Hook hook) =>
        Text(hook) switch
        {
            null => 0,
            { Length: <= 9 } text when text.All(char.IsAsciiDigit) => int.Parse(text, CultureInfo.InvariantCulture),
            string text => throw Invalid("a whole number", text),
        };

    private HookException Invalid(string expected, string text) => new($"{Name} must be {expected}, not '{text}'.");
}
