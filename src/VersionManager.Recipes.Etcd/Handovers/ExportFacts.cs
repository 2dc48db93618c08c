using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>A guest's member, the service that it becomes, its import, and which files of a new service exist.</summary>
internal sealed record ExportFacts(
    RunningMember Member,
    HostService Service,
    Origin? Origin,
    string? OriginUnit,
    bool IsImported,
    string[] Existing
)
{
    public static readonly Rule SettingsRevert = Rule.Warning(
        Harm.None,
        "These settings have changed since the import, and get the host's values: {names}."
    );
    public static readonly Rule ProtectionReverts = Rule.Warning(
        Harm.Access,
        "These settings affect access or durability, have changed since the import, and get the host's values: {names}.",
        "Give the host's configuration the same values before you accept this."
    );
    public static readonly Rule NoStartAtBoot = Rule.Warning(
        Harm.None,
        "The host has no systemd, so nothing starts the member after a reboot."
    );

    public ImportedListeners Listeners { get; init; } = new();

    /// <summary>For the imported version.</summary>
    public (HostPlan Plan, List<Finding> Findings) DecideReturn()
    {
        (MemberOptions now, MemberOptions before) = (Member.Options, Origin!.Options);
        string service = Service.Unit ?? "The member";
        List<Finding> findings = [Finding.Note($"{service} starts again with its own configuration.")];
        string[] changed = [.. now.Keys.Union(before.Keys).Where(name => now.Find(name) != before.Find(name))];
        // A switch asks for the type of tokens, so that must not keep a failed upgrade from handing the member back.
        findings.AddRange(
            from name in changed.Order(StringComparer.Ordinal)
            group name by MemberOptions.IsProtective(name) && name != "ETCD_AUTH_TOKEN" into names
            select (names.Key ? ProtectionReverts : SettingsRevert).Of(string.Join(' ', names))
        );
        return (Service.Plan(Member.Client.Port, Origin.Start), findings);
    }

    public (HostPlan Plan, List<Finding> Findings) DecideNew(NewService service, ExportFolder folder)
    {
        (Account account, string program) = (Member.Process.Account, Member.Process.Program);
        MemberOptions options = NewService.OptionsOf(Member, folder.Target, IsImported, Listeners);
        List<Finding> findings =
        [
            .. Existing.Select(path => HostRules.Occupied.Of(path)),
            .. folder.Check(account),
            Finding.Note(
                $"{program} runs as {account.User} with its present options, and its data in {options["ETCD_DATA_DIR"]}."
            ),
        ];
        if (Service.Unit is null)
            findings.Add(NoStartAtBoot.Of());
        if (OriginUnit is not null)
            findings.Add(Finding.Note($"{OriginUnit} stays blocked."));
        string[] start = HostService.StartCommand(account, "/", $"{folder.Target}/etcd.log", [.. options.Lines, program]);
        return (Service.Plan(Member.Client.Port, start) with { State = [folder.Target] }, findings);
    }
}
