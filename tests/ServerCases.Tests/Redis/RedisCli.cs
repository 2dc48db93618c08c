using System.Globalization;
using System.Text.RegularExpressions;

namespace VersionManager.ServerCases.Redis;

/// <summary>Runs redis-cli in a guest, with its release's password.</summary>
public static partial class RedisCli
{
    /// <summary>Sends commands over one connection, and returns the lines of the responses. None may be an error.</summary>
    public static async Task<string[]> SendAsync(this Guest guest, params string[] commands)
    {
        string[] lines = await guest.TrySendAsync(commands);
        Assert.DoesNotContain(lines, line => ErrorPattern().IsMatch(line));
        return lines;
    }

    /// <summary>Also returns errors. An empty or null response has no line.</summary>
    public static async Task<string[]> TrySendAsync(this Guest guest, params string[] commands)
    {
        Output output = await guest.RunCliAsync([], commands);
        return output.Text.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
    }

    public static Task<Output> RunCliAsync(this Guest guest, string[] options, IEnumerable<string> commands) =>
        guest.TryRunAsync(["redis-cli", .. options], string.Concat(commands.Select(line => line + '\n')), Login(guest));

    /// <summary>Starts a client that repeats a command hundreds of times a second, and exits after any error.</summary>
    public static async Task<RunningCommand> StartWriterAsync(this Guest guest, params string[] command)
    {
        RunningCommand writer = guest.StartRepeating(["-e", .. command]);
        await writer.WaitForOutputAsync("\n");
        return writer;
    }

    public static RunningCommand StartRepeating(this Guest guest, params string[] arguments) =>
        guest.Start(["redis-cli", "-r", "-1", "-i", "0.001", .. arguments], Login(guest));

    /// <summary>Writes to a copy's target, past what keeps clients from doing so.</summary>
    public static Task PlantAsync(this Guest guest, params string[] commands) =>
        guest.SendAsync([
            "ACL SETUSER planter on nopass ~* +@all",
            "AUTH planter x",
            "CONFIG SET replica-read-only no",
            .. commands,
            "CONFIG SET replica-read-only yes",
            "ACL DELUSER planter",
        ]);

    /// <summary>A command that calls another one for each i from 1 to a count.</summary>
    public static string Repeat(int count, string arguments) => $"EVAL \"for i = 1, {count} do redis.call({arguments}) end\" 0";

    /// <summary>A field of INFO; null if there is none.</summary>
    public static async Task<string?> InfoAsync(this Guest guest, string field) =>
        (await guest.SendAsync("INFO ALL")).Select(line => line.Split(':', 2)).FirstOrDefault(parts => parts[0] == field)?[1];

    public static async Task<long> CounterAsync(this Guest guest, string field) =>
        long.Parse((await guest.InfoAsync(field))!, CultureInfo.InvariantCulture);

    public static Task WaitForInfoAsync(this Guest guest, string field, string value) =>
        Wait.UntilSlowAsync(async () => await guest.InfoAsync(field) == value, () => $"{field} is not {value}: {guest.Log}");

    /// <summary>Waits until the last line of a response is this one.</summary>
    public static Task WaitForResponseAsync(this Guest guest, string command, string line) =>
        Wait.UntilSlowAsync(
            async () => (await guest.TrySendAsync(command)).LastOrDefault() == line,
            () => $"{command} does not return {line}: {guest.Log}"
        );

    /// <summary>Each setting's name and value, in order.</summary>
    public static async Task<string[]> SettingsAsync(this Guest guest)
    {
        string[] lines = (await guest.RunCliAsync([], ["CONFIG GET *"])).Text.Split('\n');
        Assert.Contains("appendonly", lines);
        return [.. lines.Chunk(2).Select(pair => string.Join(' ', pair)).Order(StringComparer.Ordinal)];
    }

    public static async Task AssertReadOnlyAsync(this Guest guest)
    {
        string[] errors = await guest.TrySendAsync("SET stray 1", "EVAL \"return redis.call('SET', 'stray', 1)\" 0", "FLUSHALL");
        Assert.Equal(3, errors.Length);
        Assert.All(errors, error => Assert.Matches("NOREPLICAS|READONLY|NOPERM|^ERR The user .* can't run", error));
    }

    private static Dictionary<string, string> Login(Guest guest) =>
        RedisReleases.PasswordOf(guest.Release) is [_, ..] password ? new() { ["REDISCLI_AUTH"] = password } : [];

    [GeneratedRegex(
        "^(ERR|NO[A-Z]+|READONLY|WRONG[A-Z]+|LOADING|OOM|EXECABORT|Error:|Could not|AUTH failed:|Invalid argument)( |\\()"
    )]
    private static partial Regex ErrorPattern();
}
