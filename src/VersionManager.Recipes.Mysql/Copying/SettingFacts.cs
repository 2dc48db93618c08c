using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Decides which variables the target gets from the source, and names those that still differ.</summary>
internal sealed record SettingFacts(Variables Source, Variables Target, bool IsForward)
{
    public static readonly Rule SettingDropped = Rule.Warning(
        Harm.None,
        "Version {target} has no variable {name}, which is set in {source}."
    );
    public static readonly Rule PersistedOverride = Rule.Warning(
        Harm.None,
        "The release's {name} has no effect unless you run RESET PERSIST {name} before the switch."
    );
    public static readonly Rule RoleOptionDiffers = Rule.Warning(
        Harm.None,
        "The option files differ in {name}.",
        "It stays as it is until {target} restarts."
    );
    public static readonly Rule AccessWidens = Rule.Refusal(
        "The release lacks an option that restricts access, which changes {change}.",
        "State it in the my.cnf of version {target}, with either value."
    );
    public static readonly Rule ResultsChange = Rule.Warning(
        Harm.WrongResult,
        "The release lacks an option that affects results, which changes {change}.",
        AccessWidens.Remedy
    );
    public static readonly Rule DurabilityDrops = Rule.Warning(
        Harm.Loss,
        "The release lacks an option that keeps commits or binary logs, which changes {change}.",
        AccessWidens.Remedy
    );
    public static readonly Rule LogFolderLost = Rule.Warning(
        Harm.WrongResult,
        "The binary log moves to the data directory, so jobs that read {folder} would find no new files.",
        "Name that folder in log_bin, and among the state folders of version {target}."
    );
    public static readonly Rule SettingChanges = Rule.Warning(Harm.None, "The setting changes: {change}.");
    public static readonly Rule DefaultsChange = Rule.Fact(PlanTopic.Clients, "Defaults change: {changes}.");

    public static SettingFacts Observe(ServerPair servers) =>
        new(
            Variables.Observe(servers.Cutover.From, servers.Source, servers.SourceState),
            Variables.Observe(servers.Cutover.To, servers.Target, servers.TargetState),
            servers.Cutover.IsForward
        );

    /// <summary>An option that the newer release changes wins over SET GLOBAL. As in MySQL, SET PERSIST wins over both.</summary>
    public IEnumerable<string> Carried() =>
        Source.Changed().Concat(Target.Changed()).Except(ChangedByRelease().Except(Source.Saved.Keys)).Where(Differs);

    /// <param name="installed">The source's plugins. The target gets them, and components, only with the copy.</param>
    public IEnumerable<Finding> Check(List<string> installed)
    {
        string[] stated = [.. Source.Stated.Keys, .. Source.Changed()];
        bool IsOfPlugin(string name) =>
            name.Contains('.') || installed.Any(plugin => name.StartsWith(plugin, StringComparison.OrdinalIgnoreCase));
        foreach (string name in stated.Intersect(Source.Now.Keys).Except(Target.Now.Keys).Where(name => !IsOfPlugin(name)))
            yield return SettingDropped.Of(Target.Version, name, Source.Version);
        foreach (string name in ChangedByRelease().Intersect(Source.Saved.Keys))
            yield return PersistedOverride.Of(name);
        // The activation gives them the source's values, but only until the next restart.
        foreach (string name in Role.Switches)
        {
            if (IsOmitted(name) && Source.Now.GetValueOrDefault(name) == "ON")
                yield return ResultsChange.Of($"{name} at the next restart", Target.Version);
            else if (Source.Stated.GetValueOrDefault(name) != Target.Stated.GetValueOrDefault(name))
                yield return RoleOptionDiffers.Of(name, Target.Version);
        }
        string[] different = [.. Source.Now.Keys.Where(Differs).Except(Carried())];
        ILookup<bool, string> isStated = different.ToLookup(name =>
            stated.Contains(name) || stated.Contains(OptionKinds.OptionOf(name))
        );
        foreach (string name in isStated[true])
            yield return FindHarm(name)?.Of(Describe(name), Target.Version) ?? SettingChanges.Of(Describe(name));
        foreach (string[] names in isStated[false].Chunk(5))
            yield return DefaultsChange.Of(names.Select(Describe));
        if (IsForward && Source.LogFolder is string folder && Target.LogFolder is null)
            yield return LogFolderLost.Of(folder, Target.Version);
    }

    // A value that a release states is asked for, and so are the older release's on the way back.
    private bool IsOmitted(string name) => IsForward && Source.States(name) && !Target.States(name);

    private Rule? FindHarm(string name)
    {
        if (Widens(name) || (IsOmitted(name) && OptionKinds.GuardsAccess(name)))
            return AccessWidens;
        if (!IsOmitted(name))
            return null;
        if (OptionKinds.AffectsResults(name))
            return ResultsChange;
        bool isWeaker = name switch
        {
            "sync_binlog" or "innodb_flush_log_at_trx_commit" => Source.Now[name] == "1",
            "binlog_expire_logs_seconds" or "expire_logs_days" => !Target.States("binlog_expire_logs_seconds")
                && !Target.States("expire_logs_days")
                && Retention(Target) < Retention(Source),
            _ => false,
        };
        return isWeaker ? DurabilityDrops : null;

        // Logs never expire with 0 in both variables.
        static double Retention(Variables server) =>
            Number(server, "binlog_expire_logs_seconds") is > 0 and var seconds ? seconds
            : Number(server, "expire_logs_days") is > 0 and var days ? days * 86400
            : double.MaxValue;

        static double Number(Variables server, string name) =>
            double.Parse(server.Now.GetValueOrDefault(name, "0"), CultureInfo.InvariantCulture);
    }

    private bool Widens(string name) =>
        IsForward
        && !Target.Stated.ContainsKey(name)
        && (name, Source.Now[name]) switch
        {
            ("bind_address", var address) => address is not ("" or "*" or "::" or "0.0.0.0"),
            ("require_secure_transport" or "skip_show_database", "ON") or ("local_infile", "OFF") => true,
            ("secure_file_priv" or "ssl_crl" or "ssl_crlpath", _) => Target.Now[name] == "",
            _ => false,
        };

    private string Describe(string name) =>
        Source.Now[name].Length + Target.Now[name].Length > 80
            ? name
            : $"{name} from '{Source.Now[name]}' to '{Target.Now[name]}'";

    private bool Differs(string name) =>
        !Variables.Own.Contains(name)
        && Source.Now.TryGetValue(name, out string? value)
        && Target.Now.GetValueOrDefault(name, value) != value;

    private IEnumerable<string> ChangedByRelease() =>
        IsForward ? Target.Stated.Except(Source.Stated).Select(pair => pair.Key) : [];
}
