using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Settings;

/// <summary>Decides which settings a copy carries over, and which of the remaining changes stop the switch.</summary>
internal sealed partial class SettingsDecision(SettingsFacts facts)
{
    public static readonly Rule LowerLimit = Rule.Refusal(
        "ALTER SYSTEM has set {setting} to {value}, but version {version} has {less} until it restarts",
        "(run ALTER SYSTEM SET {setting} = {value} there and restart that version, or name it in POSTGRES_ACCEPT_CHANGES)"
    );
    public static readonly Rule LowerLimitTolerated = Rule.Warning(Harm.None, LowerLimit.Text, LowerLimit.Remedy);
    public static readonly Rule HostSocketCloses = Rule.Warning(
        Harm.Access,
        "{setting} changes from {old} to {new}, which decides who can use the host's socket",
        "(state it in the postgresql.conf of version {version}, or name it in POSTGRES_ACCEPT_CHANGES)"
    );
    public static readonly Rule HostSocketChanges = Rule.Warning(Harm.None, HostSocketCloses.Text, HostSocketCloses.Remedy);
    public static readonly Rule AddressesClose = Rule.Warning(
        Harm.Access,
        "Other hosts reach version {source}, but version {target} admits only local clients.",
        "Add listen_addresses = {addresses} to its postgresql.conf."
    );
    public static readonly Rule TargetLacksCertificate = Rule.Refusal(
        "ALTER SYSTEM turns on ssl, but the target has not loaded a certificate",
        "(configure TLS in its release)"
    );
    public static readonly Rule RollbackWeakensSettings = Rule.Warning(
        Harm.None,
        "Going back will be refused, because that weakens {settings}, unless POSTGRES_ACCEPT_CHANGES names them."
    );
    public static readonly Rule ArchiveNamesCollide = Rule.Warning(
        Harm.Loss,
        "Both versions have the same archive_command, and their WAL files can have the same names.",
        "Unless it writes to a state folder, give each version its own archive."
    );
    public static readonly Rule SameArchiveCommand = Rule.Warning(
        Harm.None,
        "Both versions have the same archive_command.",
        "Their WAL files have different names, but a tool that checks the system identifier needs an archive for each."
    );
    public static readonly Rule SettingChanges = Rule.Warning(Harm.None, "Settings differ in version {version}: {changes}.");
    public static readonly Rule DefaultsChange = Rule.Fact(PlanTopic.Copy, "Defaults differ in version {version}: {changes}.");

    private const long SafeWalDistance = 1L << 40;
    private readonly SwitchRequest _request = facts.Request;
    private readonly ServerSettings[] _servers = [facts.Source, facts.Target];

    /// <summary>A physical copy restarts the target, and so can give it these lines of postgresql.conf.</summary>
    public string CarriedText() => string.Concat(Carried().Select(each => $"{each.Name} = {SettingChange.Quote(each.Now)}\n"));

    public List<Finding> Findings()
    {
        List<string> carried = [.. Carried().Select(setting => setting.Name)];
        ILookup<bool, SettingChange> byCarried = _servers
            .SelectMany(Compared)
            .Select(setting => setting.Name)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .Select(name => SettingChange.Of(name, facts.Source.Find(name), facts.Target.Find(name)))
            .OfType<SettingChange>()
            .Where(change => !(change is { Name: "wal_buffers", IsDefault: true } && carried.Contains("shared_buffers")))
            .ToLookup(change => carried.Contains(change.Name));
        SettingChange[] changes = [.. byCarried[false].Select(AfterCopy).OfType<SettingChange>()];
        List<string> stronger =
        [
            .. from change in changes.Where(IsGuarded)
            where change.Guard!.Harm != Guard.ChangedMeaning && change.Guard.IsWorse(change.New, change.Old) && !change.WasStated
            select change.Name,
        ];
        // The copied setting would keep a target without a certificate from restarting.
        bool lacksCertificate =
            facts.Source.Find("ssl") is { IsSystem: true, Later: "on" } && facts.Target.Find("ssl")?.Now == "off";
        List<Finding> findings =
        [
            .. Harms(changes),
            .. Limits(),
            .. HostSocket(),
            .. ClosedAddresses(changes),
            .. TargetLacksCertificate.When(lacksCertificate),
            .. RollbackWeakensSettings.When(_request.IsForward && stronger.Count > 0, stronger),
            .. Archive(),
            .. Listed(SettingChanges, changes.Where(change => !IsHarmlessDefault(change)), perLine: 8),
            .. Listed(DefaultsChange, changes.Where(change => IsHarmlessDefault(change) && AffectsClients(change)), perLine: 2),
        ];
        foreach (string[] names in byCarried[true].Select(change => change.Name).Chunk(8))
            findings.Add(Finding.Note($"carries over {string.Join(", ", names)}"));
        return findings;
    }

    private static bool IsHarmlessDefault(SettingChange change) =>
        change.IsDefault && change.Guard?.IsWorse(change.Old, change.New) != true;

    // The others concern performance, logs, storage and the paths of a build.
    private static bool AffectsClients(SettingChange change) => change.Guard is { } guard && guard.Harm != Guard.WeakerDurability;

    private IEnumerable<Setting> Compared(ServerSettings server) =>
        server.Settings.Where(setting =>
            !Ignored().IsMatch(setting.Name) && !(facts.PatroniParameters is not null && SetByPatroni().IsMatch(setting.Name))
        );

    // Files, programs and addresses may differ in the target.
    private IEnumerable<Setting> Carried() =>
        from setting in facts is { IsBeforePhysicalCopy: true, PatroniParameters: null } ? Compared(facts.Source) : []
        where setting is { IsDefault: false, IsSystem: false, Now: not null } && !setting.Now.AsSpan().ContainsAny('\r', '\n')
        let target = facts.Target.Find(setting.Name)
        where target is null ? setting.Name.Contains('.') : !target.IsStated && !target.IsSystem
        where !NotCarried().IsMatch(setting.Name) && !_request.Accepts(setting.Name)
        select setting;

    private SettingChange? AfterCopy(SettingChange change)
    {
        // The pre-copy gives the target Patroni's dynamic configuration. A target that Patroni already runs is not restarted.
        if (facts.PatroniParameters?.Contains(change.Name) == true && facts.Target.Find(change.Name) is { IsSystem: false } own)
            return own.Context == "postmaster" && facts.HasJoined
                ? change with
                {
                    Text = $"{change.Text} until patronictl restart",
                }
                : null;
        if (change.Name != "data_checksums")
            return change;
        if (facts is { IsBeforePhysicalCopy: true, StatedChecksums: null })
            return null;
        // initdb decides this setting, and turns it on by default since 18.
        return change with
        {
            IsDefault = (facts.Source.Major >= 18) == (change.Old == "on") && (facts.Target.Major >= 18) == (change.New == "on"),
            IsStated = _request.IsForward && facts.StatedChecksums == false,
        };
    }

    private bool IsGuarded(SettingChange change) =>
        change is { Guard: not null, IsDefault: false }
        && !_request.Accepts(change.Name)
        && (
            change.Name is not ("archive_command" or "archive_library" or "archive_timeout")
            || _servers.Any(server => server.Find("archive_mode") is not { Now: "off", Later: "off" })
        );

    private Finding[] Harms(SettingChange[] changes)
    {
        // Going back may undo a change of meaning that the newer release asked for.
        Finding[] harms =
        [
            .. from change in changes.Where(IsGuarded)
            where change.Guard!.IsWorse(change.Old, change.New) && !change.IsStated
            where !(change.Guard!.Harm == Guard.ChangedMeaning && !_request.IsForward && change.WasStated)
            select change.Guard!.Harm.Of(change.Text),
        ];
        // They share the remedy, because the length of the check's message is limited.
        string remedy =
            $"state these settings in the postgresql.conf of version {_request.To}, or name them in POSTGRES_ACCEPT_CHANGES";
        return harms is [.. var others, var last] ? [.. others, last with { Message = $"{last.Message}; {remedy}" }] : [];
    }

    // A rollback may be urgent, so it is not refused.
    private bool MayRefuse(string name) => _request.IsForward && !_request.Accepts(name);

    private IEnumerable<Finding> ClosedAddresses(SettingChange[] changes) =>
        from change in changes
        where change is { Name: "listen_addresses", IsStated: false, New: "localhost" } && MayRefuse(change.Name)
        where (change.Old ?? "").Split(',', StringSplitOptions.TrimEntries).Except(["", "localhost", "127.0.0.1", "::1"]).Any()
        select AddressesClose.Of(_request.From, _request.To, SettingChange.Quote(change.Old));

    // A lower limit fails clients.
    private IEnumerable<Finding> Limits() =>
        from source in facts.Source.Settings
        where source.IsSystem && ClientLimit().IsMatch(source.Name)
        let now = facts.Target.Find(source.Name)?.Now
        where int.TryParse(now, out int after) && int.TryParse(source.Now, out int before) && after < before
        select (MayRefuse(source.Name) ? LowerLimit : LowerLimitTolerated).Of(source.Name, source.Now, _request.To, now);

    // The recipe's default admits only the server's own user to its sockets.
    private IEnumerable<Finding> HostSocket() =>
        from source in facts.Source.Settings
        where facts.Source.HasHostSocket && source.Name is "unix_socket_permissions" or "unix_socket_group"
        let now = facts.Target.Find(source.Name)?.Now
        where now != source.Now
        let rule = !_request.Accepts(source.Name) && now is "0700" or "" ? HostSocketCloses : HostSocketChanges
        select rule.Of(source.Name, SettingChange.Quote(source.Now), SettingChange.Quote(now), _request.To);

    /// <summary>For an older version that does not exist yet. Only a newer one gets WAL file names of its own.</summary>
    public static Finding[] ArchiveOfDowngrade(string mode, string command, long timeline, decimal wal) =>
        ArchiveNamesCollide.When(mode != "off" && CanOverwrite(command) && timeline == 1 && wal < SafeWalDistance);

    private static bool CanOverwrite(string? command) => command is not (null or "" or "off") && !PgBackRest().IsMatch(command);

    private Finding[] Archive()
    {
        string? command = facts.Source.Find("archive_command")?.Now;
        bool isShared =
            CanOverwrite(command)
            && _servers.All(server =>
                server.Find("archive_mode")?.Now != "off" && server.Find("archive_command")?.Now == command
            );
        // A file's name starts with its timeline. A physical copy gets a new one.
        bool areClose =
            !facts.IsBeforePhysicalCopy
            && facts.Source.Timeline == facts.Target.Timeline
            && Math.Abs((facts.Source.Wal - facts.Target.Wal) ?? 0) < SafeWalDistance;
        return (areClose ? ArchiveNamesCollide : SameArchiveCommand).When(isShared);
    }

    // Several to a line, because the number of lines is limited.
    private IEnumerable<Finding> Listed(Rule rule, IEnumerable<SettingChange> changes, int perLine) =>
        changes.Select(change => change.Text).Chunk(perLine).Select(line => rule.Of(_request.To, string.Join("; ", line)));

    [GeneratedRegex(
        "^((config|hba|ident|external_pid)_file|unix_socket_.*|transaction_(isolation|read_only|deferrable)"
            + "|application_name|data_directory|stats_temp_directory|max_active_replication_origins)$"
    )]
    private static partial Regex Ignored();

    [GeneratedRegex("^(cluster_name|synchronous_standby_names|primary_.*|recovery_target.*|restore_command)$")]
    private static partial Regex SetByPatroni();

    [GeneratedRegex(
        @"^(ssl|archive_|primary_|recovery_target)|^\w+(file|directory|libraries|command|provider|library_path)$"
            + "|^(listen_addresses|port|synchronous_standby_names|extension_control_path)$"
    )]
    private static partial Regex NotCarried();

    [GeneratedRegex("^max_(connections|prepared_transactions|(pred_)?locks_per_transaction)$")]
    private static partial Regex ClientLimit();

    [GeneratedRegex(@"^\s*\S*pgbackrest\s[^;&|$`\\]*$")]
    private static partial Regex PgBackRest();
}
