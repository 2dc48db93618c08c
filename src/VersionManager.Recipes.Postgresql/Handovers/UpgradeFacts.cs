using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Postgresql.Checking;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Decides whether one command can upgrade a server, before anything restarts it.</summary>
internal sealed record UpgradeFacts(DatabaseUpgradePlan Plan, ServerFacts Server)
{
    public static readonly Rule SameMajorVersion = Rule.Refusal(
        "The server runs PostgreSQL {major} already, from {folder}.",
        "Another minor version needs only a restart with its programs."
    );
    public static readonly Rule SubscriptionBlocksUpgrade = Rule.Refusal(
        "The server has a subscription.",
        ImportPlan.SubscriptionBlocksSwitch.Remedy
    );
    public static readonly Rule SystemSettingMissing = Rule.Refusal(
        "ALTER SYSTEM has set {name}, which PostgreSQL {major} lacks.",
        "Run: ALTER SYSTEM RESET {name}"
    );

    public static readonly Rule FileInDataDirectory = Rule.Refusal(
        "The server needs {file} in its data directory, where the new version would not find it.",
        "Move it to the configuration's folder, change the setting that names it, and reload."
    );
    public static readonly Rule SystemPathSetting = Rule.Refusal(
        "ALTER SYSTEM has set {name}, which the new cluster needs for itself.",
        "Move the setting to postgresql.conf, and run: ALTER SYSTEM RESET {name}"
    );

    public IEnumerable<Finding> CheckServer() =>
        [
            .. SameMajorVersion.When(Plan.From.Major == Plan.To.Major, Plan.From.Major, Plan.FromPrograms),
            .. ServerDecision.Version($"{Plan.From}", Plan.From.Major, isNewer: Plan.From > Plan.To),
            .. ServerDecision.Version($"{Plan.To}", Plan.To.Major, isNewer: Plan.To > Plan.From),
            .. SubscriptionBlocksUpgrade.When(Server.HasSubscriptions),
        ];

    /// <summary>A switch copies these settings with SQL, so they cannot be adapted.</summary>
    public IEnumerable<Finding> CheckAlterSystem(Func<string, bool> isKnown) =>
        from entry in Server.Entries
        where entry.IsSystem() && !isKnown(entry.Name)
        select SystemSettingMissing.Of(entry.Name, Plan.To.Major);

    /// <summary>Refuses files that would stay with the old data.</summary>
    /// <param name="data">The data directory.</param>
    /// <param name="hasSuccessor">Whether a <see cref="ClusterSuccessor"/> gets the host's files, not the release's.</param>
    public IEnumerable<Finding> CheckFiles(string data, bool hasSuccessor)
    {
        IEnumerable<string> files = Server.Certificates().Where(file => file[0] != '/' || file.IsBelow(data));
        if (!hasSuccessor)
            return files.Select(file => FileInDataDirectory.Of(file));
        IEnumerable<string?> included = Server.Entries.Where(entry => !entry.IsSystem()).Select(entry => entry.File);
        IEnumerable<string> read = included.Append(Server["hba_file"]).Append(Server["ident_file"]).OfType<string>().Distinct();
        return
        [
            .. files.Concat(read.Where(file => file.IsBelow(data))).Select(file => FileInDataDirectory.Of(file)),
            .. from entry in Server.Entries
            where entry.IsSystem() && entry.Name is "port" or "hba_file" or "ident_file" or "external_pid_file"
            select SystemPathSetting.Of(entry.Name),
        ];
    }

    public static IEnumerable<Finding> DescribeEnd(ClusterSuccessor? successor, Origin origin)
    {
        string stale = $"The old data stays in {origin.Data}";
        if (successor is null)
        {
            return
            [
                Finding.Note($"The server gets a new unit and configuration folder. {stale}, and its unit stays blocked."),
                Finding.Note("The new server keeps wal_level = logical, and any raised limits of slots and workers."),
            ];
        }
        string data = successor.Data is null ? "" : $", with its data in {successor.Data}";
        return
        [
            .. successor.Check(),
            Finding.Note($"The server becomes the cluster {successor.Cluster}{data}."),
            Finding.Note($"{stale}, as the disabled cluster {origin.Cluster} on another port."),
        ];
    }
}
