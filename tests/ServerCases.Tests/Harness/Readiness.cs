using System.Text.Json;

namespace VersionManager.ServerCases.Harness;

/// <summary>The report of the follow hook.</summary>
public sealed record Readiness(
    bool Ready,
    string Message = "",
    bool Stalled = false,
    long? LagBytes = null,
    bool NeedsRebuild = false,
    string? Warning = null
)
{
    /// <summary>As for the daemon, a failure or any other last line means not ready.</summary>
    public static Readiness Of(Output output) =>
        output.ExitCode == 0 && output.LastLine.StartsWith("{\"ready\":", StringComparison.Ordinal)
            ? JsonSerializer.Deserialize<Readiness>(output.LastLine, JsonSerializerOptions.Web)!
            : new(false, output.LastLine);
}
