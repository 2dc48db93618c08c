using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Decides which variables the target gets from the source, and names those that still differ.</summary>
internal sealed record SettingFacts(Variables Source, Variables Target, bool IsForward)
{
    public static readonly Rule RemovedVariable = Rule.Warning(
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
            yield return RemovedVariable.Of(Target.Version, name, Source.Version);
        foreach (string name in ChangedByRelease().Intersect(Source.Saved.Keys))
            yield return PersistedOverride.Of(name);
        // The activation gives them the source's values, but only until the next restart.
        foreach (string name in Role.Switches)
        {
            if (Source.Stated.GetValueOrDefault(name) != Target.Stated.GetValueOrDefault(name))
                yield return RoleOptionDiffers.Of(name, Target.Version);
        }
        string[] different = [.. Source.Now.Keys.Where(Differs).Except(Carried())];
        foreach (string name in different.Intersect(stated))
            yield return Widens(name) ? AccessWidens.Of(Describe(name), Target.Version) : SettingChanges.Of(Describe(name));
        foreach (string[] names in different.Except(stated).Chunk(5))
            yield return DefaultsChange.Of(names.Select(Describe));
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
