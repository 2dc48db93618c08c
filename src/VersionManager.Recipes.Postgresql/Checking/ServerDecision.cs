using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Settings;

namespace VersionManager.Recipes.Postgresql.Checking;

/// <summary>Judges what belongs to no database: limits, roles, and the settings of ALTER SYSTEM.</summary>
internal sealed partial class ServerDecision(PrimaryFacts facts)
{
    public static readonly Rule UnsupportedVersion = Rule.Refusal(
        "{server} is PostgreSQL {major}.",
        "The recipe upgrades 12 or newer to 15 or newer."
    );
    public static readonly Rule WalLevelTooLow = Rule.Refusal("set wal_level = logical on the source, and restart it");
    public static readonly Rule OnlyTemplates = Rule.Refusal("the source has only template databases");
    public static readonly Rule OtherSuperuser = Rule.Refusal(
        "the target must be initialized with the superuser {role}",
        "(POSTGRES_USER)"
    );
    public static readonly Rule NoSpaceForCopy = Rule.Refusal("the copy needs {size}, but only {free} are free");
    public static readonly Rule PgoutputNotAllowed = Rule.Refusal("add pgoutput to output_plugin_libraries on the {server}");
    public static readonly Rule ReplicationLimit = Rule.Refusal("set {setting} to at least {number} on the {server}");
    public static readonly Rule RollbackNeedsSetting = Rule.Warning(
        Harm.None,
        "Going back will be refused until {setting} is {value} on the {which} version."
    );
    public static readonly Rule ClosedDatabase = Rule.Refusal("database {name} does not allow connections");
    public static readonly Rule DatabaseNameLineBreak = Rule.Refusal("database {name} has a line break in its name");
    public static readonly Rule DatabaseNameNotUtf8 = Rule.Refusal("database {name} has a name that is not UTF-8", "(rename it)");
    public static readonly Rule UnfinishedSource = Rule.Refusal("database {name} exists, so the source holds an unfinished copy");
    public static readonly Rule ReservedDatabase = Rule.Refusal("database {name} has a name that the recipe uses");
    public static readonly Rule MissingLocaleProvider = Rule.Refusal(
        "database {name} uses the {provider} locale provider, which the target lacks"
    );
    public static readonly Rule PreparedTransaction = Rule.Refusal(
        "prepared transaction {name} is open",
        "(commit it or roll it back)"
    );
    public static readonly Rule EndsReverseReplication = Rule.Warning(
        Harm.None,
        "The copy ends the reverse replication to the version before the source.",
        "A rollback to it then copies everything."
    );
    public static readonly Rule SubscriptionLost = Rule.Refusal(
        "subscription {name} would lose its position",
        "(stop its publisher's writes, let it catch up and drop it; after the switch, create it again with copy_data = false)"
    );
    public static readonly Rule FailoverManagerLoaded = Rule.Refusal(
        "{manager} manages the source, and could promote a standby of the version that is not active",
        "(stop its daemon on every host, remove it from shared_preload_libraries, and restart the source)"
    );
    public static readonly Rule MembershipOptions = Rule.Refusal(
        "the membership of {member} in {role} has INHERIT or SET options, which the target lacks"
    );
    public static readonly Rule CreateRoleNarrows = Rule.Warning(
        Harm.None,
        "Since PostgreSQL 16, CREATEROLE no longer lets {roles} alter, drop or grant existing roles.",
        "Grant those WITH ADMIN OPTION before the switch."
    );
    public static readonly Rule RoleLockedOut = Rule.Refusal(
        "role {name} has no SCRAM password and would be locked out",
        "(set one, or give the target a pg_hba.conf)"
    );
    public static readonly Rule TargetLacksSetting = Rule.Refusal(
        "the target has no setting {name}",
        "(run ALTER SYSTEM RESET {name})"
    );
    public static readonly Rule SettingNotCopied = Rule.Refusal(
        "setting {name} is not copied",
        "(put it in the target's postgresql.conf, or run ALTER SYSTEM RESET {name})"
    );
    public static readonly Rule FenceOverridden = Rule.Refusal(
        "ALTER SYSTEM, ROLE or DATABASE has turned off {settings}, so the stale version would take writes",
        "(reset default_transaction_read_only)"
    );
    public static readonly Rule FenceWeakened = Rule.Warning(
        Harm.None,
        "ALTER SYSTEM, ROLE or DATABASE has turned off {settings}, so the stale version can acknowledge a BEGIN READ WRITE "
            + "from inside its guest."
    );

    private readonly SourceFacts _source = facts.Source;
    private readonly TargetFacts _target = facts.Target;

    public static Finding[] Version(string version, int major, bool isNewer) =>
        UnsupportedVersion.When(major < (isNewer ? 15 : 12), $"Version {version}", major);

    public static Finding[] Space(long needed, long free) =>
        NoSpaceForCopy.When(needed > free, CopyMeter.Size(needed), CopyMeter.Size(free));

    public Finding[] Findings() =>
        [
            Summary(),
            .. WalLevelTooLow.When(_source.Settings["wal_level"] != "logical"),
            .. OnlyTemplates.When(_source.Streams == 0),
            .. OtherSuperuser.When(_source.BootstrapUser != _target.BootstrapUser, _source.BootstrapUser),
            .. Space(NeededBytes(), facts.FreeBytes),
            .. PgoutputNotAllowed.When(ForbidsPgoutput(_source.Settings), "source"),
            // Reverse replication, and a rollback that copies everything, decode on the target.
            .. PgoutputNotAllowed.When(ForbidsPgoutput(_target.Settings), "target"),
            .. Limits(),
            .. _source.Databases.SelectMany(Judge),
            .. DatabaseNameNotUtf8.OfEach(facts.UnreachableDatabases),
            .. PreparedTransaction.OfEach(_source.PreparedTransactions),
            .. EndsReverseReplication.When(_source.IsFollowed && facts.Request.IsForward),
            .. SubscriptionLost.OfEach(_source.Subscriptions),
            .. FailoverManagerLoaded.OfEach(
                ((string[])["repmgr", "pgautofailover"]).Where(
                    _source.Settings.GetValueOrDefault("shared_preload_libraries", "").Contains
                )
            ),
            .. _source.MembersWithOptions.SelectMany(role => MembershipOptions.When(_target.Major < 16, role.Name, role.Parent)),
            .. CreateRoleNarrows.When(facts.Crosses(16) && _source.RoleCreators.Count > 0, _source.RoleCreators),
            .. RoleReplication.Widened(_source.Major, _target.Major, _source.RoleCreators, _target.RoleCreators ?? []),
            .. RoleLockedOut.OfEach(_target.ScramOnly ? _source.LoginsWithoutScram : []),
            .. _source.SystemSettings.SelectMany(Judge),
            .. FenceOverrides(),
        ];

    private static long? Number(Dictionary<string, string> settings, string name) =>
        long.TryParse(settings.GetValueOrDefault(name), out long number) ? number : null;

    private static bool ForbidsPgoutput(Dictionary<string, string> settings) =>
        settings.GetValueOrDefault("output_plugin_libraries") is string allowed && !Pgoutput().IsMatch(allowed);

    private Finding Summary()
    {
        (string action, string tools) = facts switch
        {
            { IsFinished: true } => ("Completes the copy of", ""),
            { Method: CopyMethod.Followed } => ("Completes the reverse replication of", ""),
            { Method: CopyMethod.Physical } => ("Copies", " with a file copy and pg_upgrade"),
            _ => ("Copies", " with a dump and restore"),
        };
        string databases = $"{_source.Copies} databases ({CopyMeter.Size(_source.Bytes)})";
        return Finding.Note($"{action} {databases} from PostgreSQL {_source.Major} to {_target.Major}{tools}");
    }

    // A restore writes the data to the WAL too, which the target recycles at max_wal_size.
    private long NeededBytes() =>
        facts.IsFinished || facts.Method == CopyMethod.Followed ? 0
        : facts.Method == CopyMethod.Physical ? Math.Max(0, _source.Bytes - facts.BytesElsewhere) * 11 / 10
        : Math.Max(0, _source.Bytes - facts.BytesElsewhere)
            + Math.Min(_source.Bytes, Number(_target.Settings, "max_wal_size")!.Value << 20);

    private IEnumerable<Finding> Limits()
    {
        const string Slots = "max_replication_slots";
        const string Origins = "max_active_replication_origins";
        string[] sending = [Slots, "max_wal_senders"];
        string[] applying = ["max_logical_replication_workers", "max_worker_processes"];
        int Needed(string name) => _source.Streams + (name == "max_worker_processes" ? 1 : 0);
        IEnumerable<string> TooLow(Dictionary<string, string> settings, string[] names) =>
            names.Where(name => Number(settings, name) < Needed(name));

        foreach (string name in TooLow(_source.Settings, sending))
            yield return ReplicationLimit.Of(name, Needed(name), "source");
        foreach (string name in TooLow(_target.Settings, [.. applying, _target.Major < 18 ? Slots : Origins]))
            yield return ReplicationLimit.Of(name, Needed(name), "target");
        if (!facts.Request.IsForward)
            yield break;
        // The same limits, with the roles exchanged.
        if (_target.Settings["wal_level"] != "logical")
            yield return RollbackNeedsSetting.Of("wal_level", "logical", "newer");
        foreach (string name in TooLow(_target.Settings, sending))
            yield return RollbackNeedsSetting.Of(name, $"at least {Needed(name)}", "newer");
        foreach (string name in TooLow(_source.Settings, [.. applying, Origins]))
            yield return RollbackNeedsSetting.Of(name, $"at least {Needed(name)}", "older");
    }

    private IEnumerable<Finding> Judge(DatabaseEntry database) =>
        [
            .. ClosedDatabase.When(!database.IsOpen, database.Quoted),
            .. DatabaseNameLineBreak.When(database.Name.AsSpan().ContainsAny('\r', '\n'), database.Quoted),
            .. (database.Name == "vmproxy_cutover" ? UnfinishedSource : ReservedDatabase).When(
                database.Name.StartsWith("vmproxy_cutover", StringComparison.Ordinal),
                database.Quoted
            ),
            .. MissingLocaleProvider.When(database.Provider == "b" && _target.Major < 17, database.Quoted, "builtin"),
            .. MissingLocaleProvider.When(database.Provider == "i" && _target.Major < 15, database.Quoted, "ICU"),
        ];

    private IEnumerable<Finding> Judge(AlteredSetting setting)
    {
        string name = setting.Name.ToLowerInvariant();
        if (!_target.Settings.TryGetValue(name, out string? onTarget))
            yield return Guard.CanDrop(name) ? Finding.Note($"setting {name} is dropped") : TargetLacksSetting.Of(setting.Name);
        else if (
            SettingChange.StaysBehind(name, setting.Vartype, setting.Context)
            && SettingChange.IsLost(name, setting.Value, onTarget)
        )
            yield return SettingNotCopied.Of(setting.Name);
        else if (setting is { Context: "postmaster", Running: not null } && onTarget != setting.Running)
            yield return Finding.Note($"setting {setting.Name} takes effect when the target restarts");
    }

    // These settings take precedence over inactive.conf. Each of its two guards can do without the other.
    private Finding[] FenceOverrides()
    {
        const string ReadOnly = "default_transaction_read_only";
        IEnumerable<string> turnedOff = _source
            .SystemSettings.Concat(_source.SessionDefaults)
            .Where(setting => setting.Value is not null && Off().IsMatch(setting.Value))
            .Select(setting => setting.Name.ToLowerInvariant());
        string[] guards = [ReadOnly, "synchronous_commit", "synchronous_standby_names"];
        List<string> names = [.. guards.Intersect(turnedOff)];
        return (names.Contains(ReadOnly) ? FenceOverridden : FenceWeakened).When(names is not ([] or [ReadOnly]), names);
    }

    [GeneratedRegex(@"\bpgoutput\b")]
    private static partial Regex Pgoutput();

    [GeneratedRegex("^(of|f|n|0|local|$)", RegexOptions.IgnoreCase)]
    private static partial Regex Off();
}
