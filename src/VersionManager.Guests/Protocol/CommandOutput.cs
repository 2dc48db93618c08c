using System.Globalization;
using System.Text.Json;
using VersionManager.Guests.Model;

namespace VersionManager.Guests.Protocol;

/// <summary>What the agent and the daemon both know about a command's output.</summary>
internal static class CommandOutput
{
    /// <summary>How much output is kept, in characters.</summary>
    public const int Limit = 64 * 1024;

    public static CommandProgress? ParseProgress(string line) => line.StartsWith('{') ? ParseJson(line) : ParseWords(line);

    private static CommandProgress? ParseJson(string line)
    {
        try
        {
            // Other names in the object are ignored.
            CommandProgress? said = JsonSerializer.Deserialize(line, AgentJson.Default.CommandProgress);
            return said is { Progress: null or (>= 0 and <= 1) } and not { Progress: null, Message: null, LagBytes: null }
                ? said
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static CommandProgress? ParseWords(string line)
    {
        string[] parts = line.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries);
        return
            parts.Length >= 2
            && parts[0] == "progress"
            && double.TryParse(parts[1], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double fraction)
            && fraction is >= 0 and <= 1
            ? new CommandProgress(fraction, parts.Length == 3 ? parts[2] : null)
            : null;
    }
}
