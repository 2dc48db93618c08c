using System.Text.Json;
using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Reads the recipe's files in a data folder. The guest has written them, so no message shows what was read.</summary>
internal static partial class GuestFiles
{
    /// <summary>The guest gets to see the result, so only a password of the recipe's own form is taken.</summary>
    public static string ReadPassword(StateFolder state) =>
        Password().Match(HostFiles.ReadOrEmpty(state.Login)) is { Success: true } match
            ? match.Value
            : throw new HookException($"{state.Data} has no login of the recipe.");

    /// <summary>The values that a start gives the variables, as NAME=VALUE.</summary>
    public static List<string> ReadConfigured(StateFolder state) =>
        ParseConfigured(Read(state.Started), Read(state.Stated))
        ?? throw new HookException($"Cannot read the server's variables in {state.Started}.");

    /// <summary>Returns null if the text is damaged.</summary>
    public static List<string>? ParseConfigured(string started, string stated)
    {
        try
        {
            using var json = JsonDocument.Parse(started);
            List<string> values = [.. json.RootElement.EnumerateObject().Select(one => $"{one.Name}={one.Value.GetString()}")];
            // That file lacks these, because an inactive version starts with other values.
            if (!stated.Contains("read_only", StringComparison.Ordinal))
                values.AddRange("read_only=OFF", "super_read_only=OFF");
            if (!stated.Contains("event_scheduler", StringComparison.Ordinal))
                values.Add("event_scheduler=ON");
            return values;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string Read(string path) => RawText.Decode(HostFiles.ReadOrEmpty(path));

    [GeneratedRegex("aZ1-[0-9A-F]{28}")]
    private static partial Regex Password();
}
