using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>The host and the running version before an export to a new unit.</summary>
/// <remarks>The host's zone has a name for each season, since MariaDB keeps the one from its start.</remarks>
internal sealed record ExportFacts(
    bool IsNameTaken,
    string Version,
    string HostBanner,
    string TimeZone,
    string HostTimeZone,
    ExportFolder Folder
);

/// <summary>The unit and option file for a version that was not imported. Its name is APPLICATION-VERSION.</summary>
internal sealed record NewService(string Name, string Program, HostServer Server)
{
    public static readonly Rule ExportNeedsSystemd = Rule.Refusal("The mysql recipe exports only to a host with systemd.");
    public static readonly Rule NoHostProgram = Rule.Refusal(
        "The host has no mysqld in {folder}.",
        "Install it there, outside the release."
    );
    public static readonly Rule HostVersionDiffers = Rule.Refusal(
        "The server runs version {version}, but the host's {program} is another one.",
        "Install that version on the host, or switch to a release with the host's version."
    );
    public static readonly Rule TimeZoneChanges = Rule.Warning(
        Harm.WrongResult,
        "The system time zone changes from {zone} to the host's.",
        $"Name that zone in TZ with {FrontEnd.Current.SetOption}, and the new unit gets it."
    );

    /// <summary>The guest's TZ, which the unit gets. Root installs the unit, so any other text than a zone is left out.</summary>
    public string? Zone
    {
        get;
        init => field = value?.All(c => char.IsAsciiLetterOrDigit(c) || "_/+-:,.<>".Contains(c)) == true ? value : null;
    }

    public string Unit => $"{Name}.service";

    public string Folder => $"/etc/{Name}";

    public string OptionFile => $"{Folder}/my.cnf";

    public static IEnumerable<Finding> CheckHost(bool hasSystemd, string? bin, string? program, string socket) =>
        !hasSystemd ? [ExportNeedsSystemd.Of()]
        : program is null ? [NoHostProgram.Of(bin ?? "PATH")]
        : HostRules.Plain(program, socket);

    public IEnumerable<Finding> Check(ExportFacts facts)
    {
        if (facts.IsNameTaken)
            yield return HostRules.Occupied.Of($"{Folder} or the unit {Unit}");
        if (StartRules.ParseVersion(facts.HostBanner) != StartRules.ParseVersion(facts.Version))
            yield return HostVersionDiffers.Of(facts.Version, Program);
        foreach (Finding finding in facts.Folder.Check(Server.Account))
            yield return finding;
        if (!facts.HostTimeZone.Split(' ').Contains(facts.TimeZone))
            yield return TimeZoneChanges.Of(facts.TimeZone);
        yield return Finding.Note(
            $"The new unit {Unit} runs {Program} as {Server.Account.User}, "
                + $"with {OptionFile} and its data in {facts.Folder.Target}."
        );
        yield return Finding.Note("It logs to the journal, and has the default tmpdir.");
    }

    /// <summary>The release's file and the result are raw text. MySQL does not know byte order marks.</summary>
    public string DescribeOptions(string release, string? node) =>
        $"{Server.OnHost.Defaults}\n{JoinOptions(release, node)}"
        + RawText.From($"datadir = {Server.Data}\nsocket = {Server.Socket}\n");

    /// <summary>The raw text of the release's my.cnf.</summary>
    public static string ReadRelease(Hook hook) =>
        Path.Join(hook.Require("VM_PATH"), "my.cnf") is var file && HostFiles.IsFile(file) ? HostFiles.Read(file) : "";

    /// <inheritdoc cref="DescribeOptions"/>
    public static string JoinOptions(string release, string? node) =>
        $"{(release is ['\u00EF', '\u00BB', '\u00BF', .. var rest] ? rest : release)}\n" + RawText.From($"[mysqld]\n{node}\n");

    public string[] DescribeUnit(string application)
    {
        // systemd changes the owner of a runtime directory, so that must be MySQL's own.
        string runtime =
            Server.Socket.Split('/') is ["", "run", var folder, _] && folder.StartsWith("mysql", StringComparison.Ordinal)
                ? folder
                : "";
        return Systemd.Describe(
            $"{application} (MySQL)",
            Server.Account,
            Server.Data,
            [
                $"ExecStart={Program} --defaults-file={OptionFile}",
                .. Zone is null ? [] : new[] { $"Environment=TZ={Zone}" },
                "Restart=on-failure",
                "TimeoutStopSec=infinity",
                $"RuntimeDirectory={runtime}",
                "RuntimeDirectoryPreserve=yes",
                "LimitNOFILE=65535",
                "NoNewPrivileges=true",
                "ProtectSystem=full",
            ]
        );
    }
}
