using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>A running MariaDB, and the unit from which it or an earlier version was imported.</summary>
/// <param name="Unit">That unit.</param>
/// <param name="OptionFile">Where further options can go; null if the host includes no known folder.</param>
/// <param name="Data">The imported data directory.</param>
/// <param name="HostData">The one that the host's option files name now.</param>
/// <param name="Running">The guest's server version.</param>
/// <param name="Installed">The host's.</param>
/// <param name="IsImported">Whether the version is the imported one.</param>
/// <param name="OfHost">The options of the unit and its files.</param>
/// <param name="HostValues">The values that they give the variables, as NAME=VALUE.</param>
/// <param name="OfGuest">The options of the release and the node.</param>
/// <param name="Runtime">What has changed since the guest's start.</param>
/// <param name="BinaryLog">The name of the guest's binary log.</param>
/// <param name="Replicates">Whether the server has or had replicas, or is one.</param>
internal sealed record OriginFacts(
    string Unit,
    string? OptionFile,
    string Data,
    string HostData,
    Version Running,
    Version Installed,
    bool IsImported,
    string[] OfHost,
    List<string> HostValues,
    string[] OfGuest,
    RuntimeOptions Runtime,
    string BinaryLog,
    bool Replicates
)
{
    public static readonly Rule HostLacksServer = Rule.Refusal("The host cannot run {program}.", "Install its package again.");
    public static readonly Rule HostSeriesDiffers = Rule.Refusal(
        "The server runs MariaDB {running}, but the host has {installed}.",
        "Upgrade the host, or install the server package of {running}. Then export again."
    );
    public static readonly Rule HostUpgradesData = Rule.Warning(
        Harm.Loss,
        "The host has MariaDB {installed}, which upgrades the data of {running} in place, with no way back.",
        "Switch to a release with {installed} first."
    );
    public static readonly Rule HostDataDiffers = Rule.Refusal(
        "The host's option files now name the data directory {folder}.",
        "Set datadir = {data} in them."
    );
    public static readonly Rule HostLacksOptions = Rule.Refusal(
        "{unit} would start without these options: {lines}.",
        "Add them to its option files."
    );
    public static readonly Rule HostOptionsReturn = Rule.Warning(
        Harm.None,
        "The host's option files also set these, which the release does not: {names}."
    );
    public static readonly Rule HostOptionsChangeResults = Rule.Warning(
        Harm.WrongResult,
        "The host's option files also set these, which change what clients get: {names}.",
        "Remove them there, or restart the version with them in MYSQL_NODE_CONFIG."
    );

    private const string PurgeOption = "slave_connections_needed_for_purge";

    // From 11.4, binary logs do not expire by default while no replica is connected.
    private bool KeepsLogsForReplicas =>
        Installed >= new Version(11, 4)
        && (HostHasLog || NeedsLog)
        && !Configuration.Parse([.. OfHost, .. OfGuest]).ContainsKey(PurgeOption);

    private bool HostHasLog => Configuration.Parse(OfHost).ContainsKey("log_bin");

    private bool NeedsLog => Replicates || Configuration.Parse(OfGuest).ContainsKey("log_bin");

    /// <summary>What the host's files need, so that the server keeps its settings.</summary>
    public string[] MissingLines()
    {
        string[] host = HostOptions.ToLines(OfHost, Data);
        // The host's mariadb-upgrade starts before the recipe's folder is gone, and would fail on it.
        string[] hidden = Running.ToString(2) == Installed.ToString(2) ? [] : [HostOptions.HideState];
        string[] wanted = [.. HostOptions.ToLines([.. OfGuest, .. hidden], Data).Concat(Runtime.Lines())];
        string[] settled =
        [
            .. from one in Runtime.Variables
            where HostValues.Contains($"{one.Name}={one.Value}") || HostValues.Contains($"{one.Option}={one.Value}")
            select one.Option,
        ];
        // A promoted replica needs the log that the recipe has turned on.
        IEnumerable<string> log = HostHasLog || !NeedsLog ? [] : MariaDbStart.Forced(Configuration.Parse(OfGuest));
        return
        [
            .. from line in wanted.Distinct()
            let name = HostOptions.NameIn(line)
            where
                !settled.Contains(name)
                && (HostOptions.IsList(name) ? !host.Contains(line) : line == Last(wanted, name) && line != Last(host, name))
            select line,
            .. log.Where(option => !option.StartsWith("performance", StringComparison.Ordinal))
                .Select(option => option.Replace("=", " = ")),
            .. KeepsLogsForReplicas ? [$"{PurgeOption} = 0"] : Array.Empty<string>(),
        ];

        static string? Last(string[] all, string name) => all.LastOrDefault(line => HostOptions.NameIn(line) == name);
    }

    public IEnumerable<Finding> Check()
    {
        (string running, string installed) = (Running.ToString(2), Installed.ToString(2));
        if (running != installed)
            yield return IsImported && Installed > Running
                ? HostUpgradesData.Of(installed, running)
                : HostSeriesDiffers.Of(running, installed);
        if (HostData != Data)
            yield return HostDataDiffers.Of(HostData, Data);
        string[] missing = MissingLines();
        IEnumerable<string> added = HostOptions
            .ToLines(OfHost, Data)
            .Select(HostOptions.NameIn)
            .Except(HostOptions.ToLines(OfGuest, Data).Concat(Runtime.Lines()).Select(HostOptions.NameIn));
        ILookup<bool, string> visible = added.ToLookup(name =>
            OptionKinds.AffectsResults(name) || OptionKinds.GuardsAccess(name)
        );
        Finding[] changes = [.. HostOptionsChangeResults.IfAny(visible[true]), .. HostOptionsReturn.IfAny(visible[false])];
        foreach (Finding finding in changes.Concat(Runtime.Check()))
            yield return finding;
        // A value may be a secret.
        string[] names = [.. missing.Select(HostOptions.NameIn).Distinct()];
        yield return missing is [] ? Finding.Note($"{Unit} starts with its own option files.")
        : OptionFile is null ? HostLacksOptions.Of(Unit, names)
        : Finding.Note($"{Unit} starts with its own option files. The new {OptionFile} keeps {string.Join(", ", names)}.");
        if (!HostHasLog && !NeedsLog)
            yield return Finding.Note($"The binary log is off again, so you can delete {Data}/{BinaryLog}.*.");
    }
}
