using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Observes a server of the host, and the programs to which it is to be upgraded.</summary>
internal sealed partial class Upgrade(Hook hook) : IUpgrade
{
    public static readonly Rule NoSuchPrograms = Rule.Refusal(
        "The host has no PostgreSQL server for '{to}' that {user} can run.",
        "Install it, and give its major version, such as 18, or the folder of its programs."
    );

    public string ProcessName => "postgres";

    /// <summary>The folders that a major version or a path can mean.</summary>
    public static string[] Candidates(string to) =>
        to.All(char.IsAsciiDigit) ? [$"/usr/lib/postgresql/{to}/bin", $"/usr/pgsql-{to}/bin"]
        : to is ['/', ..] ? [to.TrimEnd('/'), $"{to.TrimEnd('/')}/bin"]
        : [];

    /// <summary>Reads the output of <c>postgres --version</c>. A beta counts as minor version 0.</summary>
    public static Version? ParseVersion(string text) =>
        VersionText().Match(text) is { Success: true } match ? Version.Parse($"{match.Groups[1]}.0{match.Groups[2]}") : null;

    public DatabaseUpgradePlan Plan(ServerSearch search, Func<HostPlan> discover)
    {
        var process = ServerProcess.Observe(search);
        process.Check().Require();
        var server = ServerFacts.Observe(hook, process);
        ImportPlan.CheckVersion(server).Require();
        (string bin, Version version) = FindPrograms(hook.Require("VM_TO"));
        var from = new Version(server.Version / 10000, server.Version % 10000);
        var disk = CopyDisk.Observe(process.Data);
        int port = int.Parse(process.Port, CultureInfo.InvariantCulture);
        var plan = new DatabaseUpgradePlan(from, version, process.Bin, bin, port, process.Unit, disk.Folder);
        if (HostFiles.IsSame(bin, process.Bin))
            return plan with { To = from };

        var facts = new UpgradeFacts(plan, server, process.Patroni is not null);
        facts.CheckServer().Concat(HostRules.Plain(bin)).Concat(Host.CheckProgram($"{bin}/postgres")).Require();
        HostPlan import = discover();
        Origin origin = Origin.Parse(hook.With(import.Variables!))!;
        string major = $"{version.Major}";
        var successor = ClusterSuccessor.Observe(origin, major, bin, disk.Mount);
        // Tablespaces may have to move with the data, which only the export knows.
        if (successor is not null && HostFiles.Entries($"{process.Data}/pg_tblspc") is not [])
            successor = successor with { Data = null };
        (string settings, List<Finding> adapted) = Adapt(bin, major, import.Files!["postgresql.conf"]);
        List<Finding> findings =
        [
            .. disk.Check(SizeOf(process.Data)),
            .. adapted.Require(),
            .. facts.CheckAlterSystem(name => IsKnown(bin, name)),
            .. facts.CheckFiles(process.Data, successor is not null),
            .. successor?.TryConfiguration(origin.Cluster!, bin) ?? [],
            .. UpgradeFacts.DescribeEnd(successor, origin),
        ];
        HostPlan release = new(
            Version: version,
            User: import.User,
            Ports: import.Ports,
            HostPorts: import.HostPorts,
            StopTimeoutSeconds: import.StopTimeoutSeconds,
            Environment: new Dictionary<string, string> { ["POSTGRES_BIN"] = bin },
            Files: new Dictionary<string, string>(import.Files) { ["postgresql.conf"] = settings },
            Warnings: [.. UpgradeFacts.SelectWarnings(import.Warnings ?? [], staysManaged: hook["VM_KEEP_ROLLBACK"] is not null)]
        );
        return plan with { Release = release.With(findings.Distinct()) };
    }

    /// <exception cref="HookException">The host has none.</exception>
    public static (string Bin, Version Version) FindPrograms(string to)
    {
        foreach (string bin in Candidates(to).Where(folder => HostFiles.CanExecute($"{folder}/postgres")))
        {
            if (ParseVersion(Host.Run($"{bin}/postgres", "--version")) is { } version)
                return (bin, version);
        }
        throw new HookException($"{NoSuchPrograms.Of(to, Account.Current.User)}");
    }

    private static (string Settings, List<Finding> Findings) Adapt(string bin, string major, string settings) =>
        HostFiles.WithTemporaryFolder(folder =>
        {
            HostFiles.Write($"{folder}/postgresql.conf", RawText.From(settings));
            List<Finding> findings = SettingAdapter.Adapt(bin, major, folder);
            return (RawText.Decode(HostFiles.Read($"{folder}/postgresql.conf")), findings);
        });

    private static bool IsKnown(string bin, string name) =>
        HostFiles.WithTemporaryFolder(folder =>
        {
            HostFiles.Write($"{folder}/postgresql.conf", $"{RawText.From(name)} = ''\n");
            return SettingAdapter.FindUnknown(HostService.ConfigurationError(bin, "-D", folder) ?? "") is null;
        });

    // du exits with 1 if the server deletes a file meanwhile.
    private static long SizeOf(string data) =>
        long.Parse(
            Host.Command("sh", "-c", "du -sB1 --exclude=pg_wal . 2>/dev/null | cut -f1").In(data).Text(),
            CultureInfo.InvariantCulture
        );

    [GeneratedRegex(@"\(PostgreSQL\) ([0-9]{1,3})(?:\.([0-9]{1,4}))?")]
    private static partial Regex VersionText();
}
