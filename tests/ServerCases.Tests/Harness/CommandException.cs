namespace VersionManager.ServerCases.Harness;

/// <summary>A hook or another program has failed.</summary>
public sealed class CommandException(string what, Output output)
    : Exception($"{what} exited with {output.ExitCode}:\n{string.Join('\n', output.Lines.TakeLast(20))}")
{
    /// <summary>The hook's phase, or the program's name.</summary>
    public string What => what;

    public Output Output => output;
}
