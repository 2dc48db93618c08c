using VersionManager.Contracts;

namespace VersionManager.Fleet;

/// <summary>A line that an application wrote to its standard output or error. As text, it is the line alone.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="Version">The application's version.</param>
/// <param name="Text">The line as the application wrote it.</param>
public sealed record VmLogLine(string Node, Version Version, string Text)
{
    /// <summary>The line with its control characters made visible.</summary>
    public override string ToString() => TerminalText.EscapeLine(Text);
}
