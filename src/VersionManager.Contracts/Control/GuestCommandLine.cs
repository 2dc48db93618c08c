using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Control;

/// <summary>Runs a command in a guest, as the application's user and with its environment:
/// <c>POST /v1/guests/{application}/{version}/commands</c>.</summary>
/// <param name="Command">The program and its arguments; a relative program is one of the release tree.</param>
/// <param name="TimeoutSeconds">How long the command may take, 1 to 86400; it is then killed.</param>
/// <param name="Input">The command's standard input; null for none.</param>
public sealed record GuestCommandLine(IReadOnlyList<string> Command, double TimeoutSeconds, string? Input = null)
{
    /// <summary>Gives an attached command a pseudo-terminal instead of pipes; null for none.</summary>
    public GuestTerminal? Terminal { get; init; }
}

/// <summary>The operator's terminal.</summary>
/// <param name="Type">The value of <c>TERM</c>.</param>
/// <param name="Columns">Its width.</param>
/// <param name="Rows">Its height.</param>
public sealed record GuestTerminal(string Type, ushort Columns, ushort Rows);

/// <summary>A part of the response to a <see cref="GuestCommandLine"/>, in a line of its own. The last part has the exit
/// status.</summary>
public sealed record GuestCommandOutput
{
    /// <summary>What the command wrote to its standard output, lines or parts of them; null for nothing.</summary>
    public string? Output { get; init; }

    /// <summary>What it wrote to its standard error.</summary>
    public string? Error { get; init; }

    /// <summary>The exit status, 128 plus the signal where a signal killed the command; null while it runs.</summary>
    public int? ExitStatus { get; init; }

    /// <summary>In the last part: what the operator should know about the guest; null for nothing.</summary>
    public string? Warning { get; init; }

    /// <summary>Whether the command was killed because its time was over.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TimedOut { get; init; }
}
