using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Hosts;

/// <summary>Finds and installs units. The daemon starts and stops them, and compares and carries over their directives.</summary>
internal static partial class Systemd
{
    public static bool IsRunning => Directory.Exists("/run/systemd/system");

    public static string FileOf(string unit) => $"/etc/systemd/system/{unit}";

    public static string Property(string unit, string name) =>
        Host.Run("systemctl", "show", "--property", name, "--value", "--", unit);

    /// <summary>Returns 0 if the unit is not running.</summary>
    public static int MainProcess(string unit) =>
        int.TryParse(Property(unit, "MainPID"), CultureInfo.InvariantCulture, out int id) ? id : 0;

    /// <summary>The service whose control group has the process, or null.</summary>
    public static string? UnitOf(int process) =>
        IsRunning && Service().Match(Files.ReadOrEmpty($"/proc/{process}/cgroup")) is { Success: true } match
            ? match.Groups["unit"].Value
            : null;

    public static void Reload()
    {
        if (IsRunning)
            Host.Run("systemctl", "daemon-reload");
    }

    /// <summary>Writes a unit, and flushes it together with the configuration files in /etc.</summary>
    public static void Install(string unit, string text)
    {
        Host.Install(FileOf(unit), RawText.From(text), "644");
        Files.SyncFileSystem("/etc");
        Reload();
    }

    /// <summary>Has a unit start at boot in place of another, whose package may have been removed.</summary>
    public static void Enable(string unit, string? replaced = null)
    {
        Host.Run("systemctl", "enable", "--quiet", "--", unit);
        if (replaced is not null && Host.Command("systemctl", "is-enabled", "--", replaced).TryText() is not null)
            Host.Run("systemctl", "disable", "--quiet", "--", replaced);
        Files.SyncFileSystem("/etc");
    }

    /// <summary>The text of a service. All values must be plain: see <see cref="HostRules.Plain"/>.</summary>
    public static string Describe(string description, Account account, string data, params IEnumerable<string> directives) =>
        $"""
            [Unit]
            Description={description}
            After=network-online.target
            Wants=network-online.target
            RequiresMountsFor={data}

            [Service]
            User={account.User}
            Group={account.Group}
            {string.Join('\n', directives)}

            [Install]
            WantedBy=multi-user.target

            """;

    [GeneratedRegex(@"(^0:|name=systemd):.*/(?<unit>[^/\n]+\.service)$", RegexOptions.Multiline)]
    private static partial Regex Service();
}
