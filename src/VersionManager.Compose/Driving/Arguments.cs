using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Compose.Driving;

/// <summary>vmcompose's command line.</summary>
internal sealed record Arguments(string Command)
{
    public const string Usage = """
        usage: vmcompose [OPTION...] COMMAND [SERVICE]

        Upgrades PostgreSQL in a Docker Compose project to the image that the Compose file has.

        commands:
          upgrade   copy, verify and switch; the old version then follows. With the old image in the file, go back.
          status    show which version serves, and whether going back is quick
          finish    stop the old version, and remove everything but its data

        options:
          -f, --file FILE            as for docker compose; so are -p, --project-directory, --env-file and --profile
          --dry-run                  show the plan, and change nothing
          -y, --yes                  ask for no confirmation
          --accept ID                go on despite the finding that a refusal has named, or Loss, Access or WrongResult
          --from IMAGE               the old image, if its container is gone
          --max-pause SECONDS        the time for copying the last writes (default 10)
          --json                     end with the result as a line of JSON
        """;

    public string? Service { get; init; }

    public string[] ComposeOptions { get; init; } = [];

    public bool IsDryRun { get; init; }

    public bool IsConfirmed { get; init; }

    public bool PrintsJson { get; init; }

    public string? From { get; init; }

    public Consent Consent { get; init; } = Consent.None;

    public TimeSpan MaxPause { get; init; } = TimeSpan.FromSeconds(10);

    /// <exception cref="HookException">The command line is wrong.</exception>
    public static Arguments Parse(string[] words)
    {
        var parsed = new Arguments("");
        for (int index = 0; index < words.Length; index++)
        {
            string[] parts = words[index].StartsWith("--", StringComparison.Ordinal)
                ? words[index].Split('=', 2)
                : [words[index]];
            string Value() =>
                parts.ElementAtOrDefault(1)
                ?? words.ElementAtOrDefault(++index)
                ?? throw new HookException($"{parts[0]} needs a value.");
            parsed = parts switch
            {
                ["-f" or "--file" or "-p" or "--project-name" or "--project-directory" or "--env-file" or "--profile", ..] =>
                    parsed with
                    {
                        ComposeOptions = [.. parsed.ComposeOptions, parts[0], Value()],
                    },
                ["--accept", ..] => parsed with { Consent = parsed.Consent.With(Accepted(Value())) },
                ["--from", ..] => parsed with { From = Value() },
                ["--max-pause", ..] => parsed with { MaxPause = Seconds(Value()) },
                ["--dry-run"] => parsed with { IsDryRun = true },
                ["-y" or "--yes"] => parsed with { IsConfirmed = true },
                ["--json"] => parsed with { PrintsJson = true },
                [['-', ..], ..] => throw new HookException($"There is no option {words[index]}."),
                [string word] when parsed.Command == "" => parsed with { Command = word },
                [string word] when parsed.Service is null => parsed with { Service = word },
                _ => throw new HookException("Name one service."),
            };
        }
        if (parsed.Command is not ("upgrade" or "status" or "finish"))
            throw new HookException(parsed.Command == "" ? "Name a command." : $"There is no command '{parsed.Command}'.");
        return parsed.ComposeOptions.Contains("-")
            ? throw new HookException("The Compose file cannot be standard input.")
            : parsed;
    }

    private static string[] Accepted(string text) =>
        text.Split(',') is var names && names.All(Consent.IsName)
            ? names
            : throw new HookException($"--accept needs the id that a refusal has named, not '{text}'.");

    private static TimeSpan Seconds(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double seconds)
        && seconds is > 0 and <= 86400
            ? TimeSpan.FromSeconds(seconds)
            : throw new HookException($"--max-pause needs a number of seconds, not '{text}'.");
}
