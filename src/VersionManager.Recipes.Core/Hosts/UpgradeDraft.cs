using System.Globalization;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>The part of an upgrade's plan that is the same for all recipes.</summary>
/// <param name="hook">The phase.</param>
/// <param name="plan">The two versions.</param>
/// <param name="data">The host's data folders that are copied.</param>
public sealed class UpgradeDraft(Hook hook, DatabaseUpgradePlan plan, params string[] data)
{
    public static readonly Rule SameVersion = Rule.Refusal(
        "The server runs version {version} already, from {folder}.",
        "Another build of it needs only a restart."
    );

    public static readonly Rule ProtectiveSettingMissing = Rule.Refusal(
        "Version {version} lacks the setting {name}, which affects access or durability.",
        "If the server can do without it, remove it from the configuration and from the running server."
    );

    public static readonly Rule UnitStartsOtherProgram = Rule.Refusal(
        "{unit} would now start {next} instead of the running {program}, so a failed upgrade could not hand the data back.",
        "Make it start the running program again. The upgrade changes the unit itself."
    );

    public static readonly Rule FileBesideData = Rule.Refusal(
        "The service needs {file}, which would stay with the old data.",
        "Move it out of the data folder, and restart the server."
    );

    // The import's warnings about the time in a guest.
    private static readonly Rule[] WhileManaged =
    [
        CertificateFile.CertificateRenewal,
        HostRules.FilesNeedSharedFolder,
        HostRules.LogFileStops,
        UnitFolder.UnitPathNotShared,
    ];

    public CopyDisk Disk => field ??= CopyDisk.Observe(data[0]);

    public bool StaysManaged => hook["VM_KEEP_ROLLBACK"] is not null || hook["VM_SUITE_VERSION"] is not null;

    /// <summary>The refusals, warnings and lines of the plan.</summary>
    public List<Finding> Findings { get; } = [];

    /// <summary>Likewise, but the result repeats the notes among them.</summary>
    public List<Finding> Lasting { get; } = [];

    /// <summary>The ids of the import's warnings that the upgrade deals with, or that end with it.</summary>
    public static string[] ListResolved(bool staysManaged, Rule[] whileManaged) =>
        [DataDisk.OtherDisk.Id, .. staysManaged ? [] : WhileManaged.Concat(whileManaged).Select(rule => rule.Id)];

    /// <summary>The revision that no folder of earlier old data has. Those are named PATH.VERSION.</summary>
    public static int NextRevision(string path, IEnumerable<string> neighbours) =>
        neighbours
            .Where(other => other.StartsWith($"{path}.", StringComparison.Ordinal))
            .Select(other =>
                Version.TryParse(other[(path.Length + 1)..], out Version? old) ? Math.Clamp(old.Revision, 0, 9999) + 1 : 0
            )
            .Append(0)
            .Max();

    /// <summary>Refuses a unit whose link or command leads to the new version already.</summary>
    public static IEnumerable<Finding> CheckProgram(string unit, string next, string running) =>
        HostFiles.IsSame(next, running) ? [] : [UnitStartsOtherProgram.Of(unit, HostFiles.RealPath(next), running)];

    public void CheckUnit(string? unit, string[] names, string running)
    {
        if (unit is not null && UnitProgram.FindNext(unit, names) is string next)
            Findings.AddRange(CheckProgram(unit, next, running));
    }

    /// <summary>Refuses those of the service's files that are in a data folder.</summary>
    public void CheckFiles(IEnumerable<string?> files) =>
        Findings.AddRange(FileBesideData.OfEach(files.OfType<string>().Where(file => data.Any(file.IsBelow))));

    /// <summary>Says what becomes of the unit and the data.</summary>
    public void DescribeEnd(bool keepsUnit)
    {
        Findings.AddRange(SameVersion.When(plan.From == plan.To, plan.From, plan.FromPrograms));
        Findings.Add(
            Finding.Note(
                keepsUnit && Disk.Mount == Disk.DataMount
                    ? $"The server keeps {plan.Unit}, its configuration and {data[0]}. The old data is renamed to stay beside it."
                    : "The server gets a new service, configuration and data folder. The old data stays, and cannot be started."
            )
        );
    }

    /// <summary>Adds the wanted version's release, which is the imported one with other programs.</summary>
    /// <param name="import">The plan of the import.</param>
    /// <param name="binVariable">The recipe's option for the folder of the programs.</param>
    /// <param name="files">The adapted configuration.</param>
    /// <param name="whileManaged">The recipe's own warnings about the time in a guest.</param>
    /// <exception cref="HookException">There are refusals.</exception>
    public DatabaseUpgradePlan Complete(
        HostPlan import,
        string binVariable,
        IReadOnlyDictionary<string, string>? files,
        params Rule[] whileManaged
    )
    {
        HostPlan release = new(
            User: import.User,
            Ports: import.Ports,
            HostPorts: import.HostPorts,
            State: import.Environment?.ContainsKey("PGDATA") == true ? null : import.State,
            StopTimeoutSeconds: import.StopTimeoutSeconds,
            Environment: new Dictionary<string, string> { [binVariable] = plan.ToPrograms },
            Files: files
        );
        string[] resolved = ListResolved(StaysManaged, whileManaged);
        IEnumerable<Finding> ofImport = import.Findings.Where(finding => !resolved.Contains(finding.Id));
        return plan with
        {
            Disk = Disk.Folder,
            ClusterId = plan.ClusterId ?? import.ClusterId,
            Revision = data.Max(path => NextRevision(path, HostFiles.Entries(Path.GetDirectoryName(path)!))),
            Remarks = Lasting.Distinct().Texts(Severity.Note),
            Resolved = resolved,
            Release = release
                .With([
                    .. ofImport,
                    .. ServiceSettings.CheckUnits(import),
                    .. Disk.Check(data.Sum(SizeOf)),
                    .. Lasting,
                    .. Findings,
                ])
                .WithRestart(import.RestartSeconds, import.RestartReason),
        };
    }

    // du exits with 1 if the server deletes a file meanwhile. No copy includes PostgreSQL's WAL.
    public static long SizeOf(string folder) =>
        long.Parse(
            Host.Command("sh", "-c", "du -sB1 --exclude=pg_wal . 2>/dev/null | cut -f1").In(folder).Text(),
            CultureInfo.InvariantCulture
        );
}
