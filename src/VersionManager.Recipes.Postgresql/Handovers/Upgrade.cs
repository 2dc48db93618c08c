using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Observes a server of the host, and the programs to which it is to be upgraded.</summary>
internal sealed partial class Upgrade(Hook hook) : IUpgrade
{
    /// <summary>Reads the output of <c>postgres --version</c>. A beta counts as minor version 0.</summary>
    public static Version? ParseVersion(string text) =>
        VersionText().Match(text) is { Success: true } match ? Version.Parse($"{match.Groups[1]}.0{match.Groups[2]}") : null;

    public DatabaseUpgradePlan Plan(ServerSearch search, Func<HostPlan> discover)
    {
        var process = ServerProcess.Observe(search);
        process.Check().Require();
        var server = ServerFacts.Observe(hook, process);
        ImportPlan.CheckVersion(server).Require();
        ServerProgram from = new($"{process.Bin}/postgres", new(server.Version / 10000, server.Version % 10000));
        ServerProgram to = FindProgram(from);
        int port = int.Parse(process.Port, CultureInfo.InvariantCulture);
        DatabaseUpgradePlan plan = from.PlanUpgrade(to, port, process.Unit) with
        {
            Hosts = server.IsStandby ? 0 : 1 + Math.Max(server.Streams, server.PhysicalSlots),
        };
        if (to == from)
            return plan;

        var facts = new UpgradeFacts(plan, server);
        facts.CheckServer().Require();
        HostPlan import = discover();
        var draft = new UpgradeDraft(hook, plan, process.Data);
        draft.CheckUnit(process.Unit, ["postgres", "postmaster"], from.File);
        Origin origin = Origin.Parse(hook.With(import.Variables!))!;
        (string bin, string major) = (to.Folder, $"{to.Version.Major}");
        var successor = ClusterSuccessor.Observe(origin, major, bin, draft.Disk.Mount, isInstalled: !to.IsOfSuite);
        RpmSuccessor? rpm = to.IsOfSuite ? null : RpmSuccessor.Observe(origin, process.Unit, major, bin, draft.Disk.Mount);
        // Tablespaces may have to move with the data, which only the export knows.
        if (HostFiles.Entries($"{process.Data}/pg_tblspc") is not [])
        {
            successor = successor is null ? null : successor with { Data = null };
            rpm = rpm is null ? null : rpm with { Data = null, StaleName = null };
        }
        string stated = UpgradeFacts.WithRelativePaths(import.Files!["postgresql.conf"], process.Data);
        (string settings, List<Finding> adapted) = to.IsOfSuite
            ? SettingAdapter.AdaptByList(stated, to.Version.Major)
            : Adapt(bin, major, stated);
        draft.Lasting.AddRange(adapted.Require());
        draft.Lasting.AddRange(
            facts.CheckAlterSystem(name => to.IsOfSuite ? !SettingAdapter.IsRemoved(name, to.Version.Major) : IsKnown(bin, name))
        );
        draft.Findings.AddRange([.. facts.CheckFiles(), .. UpgradeFacts.DescribeEnd(successor, rpm, origin)]);
        if (!to.IsOfSuite && successor is not null)
            draft.Lasting.AddRange(successor.TryConfiguration(origin.Cluster!, DataFiles.Observe(origin), bin));
        if (rpm is not null)
            draft.Lasting.AddRange(RpmReplacement.TryConfiguration(DataFiles.Observe(origin), bin, major));
        // The second plan of a cluster's primary differs only in the release.
        var preflight = new Preflight(hook, plan, process, server, to.IsOfSuite, draft.StaysManaged);
        if (!server.IsStandby && hook.Plan.Replicas is null)
            draft.Findings.AddRange(preflight.Run());
        var files = new Dictionary<string, string>(import.Files) { ["postgresql.conf"] = settings };
        Rule[] whileManaged = [ImportPlan.ClusterBackups, FolderImport.CertificateInData];
        plan = draft.Complete(import, "POSTGRES_BIN", files, whileManaged);
        HostPlan release = plan.Release! with
        {
            Environment = plan.Release.Environment!.Concat(preflight.Environment).ToDictionary(),
        };
        return plan with { Restart = preflight.Restart, Release = release };
    }

    private ServerProgram FindProgram(ServerProgram running)
    {
        // Debian's PostgreSQL is not in /usr/bin. The last line is the release's own major version.
        string? packaged =
            hook["VM_TO"] == "/usr" ? Host.Command("/usr/share/postgresql-common/supported-versions").TryText() : null;
        var search = new ProgramSearch(["postgres"], file => ParseVersion(Host.Command(file, "--version").TryText() ?? ""))
        {
            Usual = to => FindPackages(to.Split('.')[0]) is [_, ..] packages ? packages : ProgramSearch.FindPrefixes(),
        };
        return search.Find(packaged is null ? hook : hook.With("VM_TO", packaged.Split('\n')[^1]), running);

        static string[] FindPackages(string major) =>
            [
                .. new[] { $"/usr/lib/postgresql/{major}/bin", $"/usr/pgsql-{major}/bin" }.Where(bin =>
                    HostFiles.IsFile($"{bin}/postgres")
                ),
            ];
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

    [GeneratedRegex(@"\(PostgreSQL\) ([0-9]{1,3})(?:\.([0-9]{1,4}))?")]
    private static partial Regex VersionText();
}
