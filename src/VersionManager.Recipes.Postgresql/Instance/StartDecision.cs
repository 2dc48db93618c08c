using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Instance;

/// <summary>What keeps a server from starting. Each step of the start brings the facts for the next.</summary>
internal static partial class StartDecision
{
    public static readonly Rule UnreadableReleaseFile = Rule.Refusal(
        "The release's user cannot read its {file}.",
        "Make that file readable by all users, and make the release again."
    );
    public static readonly Rule NoRootPassword = Rule.Refusal(
        "The superuser needs a password.",
        $"Set the secret POSTGRES_PASSWORD with {FrontEnd.Current.SetOption}."
    );
    public static readonly Rule PasswordLineBreak = Rule.Refusal("POSTGRES_PASSWORD must not contain a line break.");
    public static readonly Rule OutsideStateFolders = Rule.Refusal(
        "{what} ({path}) is outside the state folders ({folders}), so a restart would lose its writes.",
        "Move it into one of them, or add a folder with -State."
    );
    public static readonly Rule OtherDataDirectory = Rule.Refusal(
        "data_directory is {path}, but the recipe uses {data}.",
        "Remove data_directory, or set PGDATA to the same folder."
    );
    public static readonly Rule ArchiveNotConfined = Rule.Refusal(
        "archive_mode is {mode}, but without Landlock the recipe cannot keep the archive out of the guest's memory.",
        "If it goes over the network or into a state folder, set POSTGRES_SCRATCH_FOLDERS to /."
    );
    public static readonly Rule TrustedSocketShared = Rule.Refusal(
        "The socket in {folder} trusts every client.",
        "Grant one in another folder, and name it in POSTGRES_HOST_SOCKETS."
    );
    public static readonly Rule HostSocketNeedsRules = Rule.Refusal(
        "The host's users reach the server's socket, so the release needs a pg_hba.conf."
    );
    public static readonly Rule CopiedRulesIgnored = Rule.Refusal(
        "The recipe would ignore the rules in {file}.",
        "Copy that file into the release's folder, or admit every host by setting POSTGRES_HOST_AUTH_METHOD."
    );
    public static readonly Rule HbaFileIgnored = Rule.Refusal(
        "hba_file is '{file}', which the recipe would ignore.",
        "Copy that file into the release's folder as pg_hba.conf."
    );
    public static readonly Rule ListensOnGuestLoopback = Rule.Refusal(
        "listen_addresses is '{addresses}', but no client reaches a guest's loopback.",
        "Use -LoopbackClients, or set it to '*' in the release's postgresql.conf and limit access in pg_hba.conf."
    );
    public static readonly Rule PatroniSecretMissing = Rule.Refusal(
        "Patroni manages this server, but the secret POSTGRES_PATRONI is not set."
    );

    public static readonly Rule RestoredDataMissing = Rule.Refusal(
        "The server's folder has no readable PG_VERSION, and the server does not start with an empty database.",
        "Restore a backup into that folder itself, and give its files to the server's user. "
            + "Only for a version that you have published again, delete /var/lib/postgresql-{record}."
    );
    public static readonly Rule RestoredOtherMajor = Rule.Refusal(
        "The server's folder has data of PostgreSQL {found}, but this version is PostgreSQL {major}.",
        "Restore a backup that was taken after the last switch, or start the other one elsewhere and load its dump."
    );
    public static readonly Rule RestoredBesideData = Rule.Refusal(
        "The server's folder has a data directory both at its top level and in the subfolder 'data'.",
        "Move away the one that you do not want."
    );
    public static readonly Rule RecoveryFileMisplaced = Rule.Refusal(
        "The server would ignore {file} at the top level of its folder.",
        "Move its content into the subfolder 'data'."
    );

    public static Finding[] Restore(RestoreFacts facts)
    {
        if (facts is { Data: > 0, Outer: > 0 })
            return [RestoredBesideData.Of()];
        int found = Math.Max(facts.Data, facts.Outer);
        if (found == 0)
            return RestoredDataMissing.When(facts.MustHaveData, facts.Record);
        return
        [
            .. RestoredOtherMajor.When(facts.Served > 0 && found != facts.Served, found, facts.Served),
            .. RecoveryFileMisplaced.OfEach(facts.Data > 0 ? facts.OuterFiles : []),
        ];
    }

    public static Finding[] Password(string password, string method, bool isImported) =>
        [
            .. NoRootPassword.When(password == "" && !isImported && method != "trust"),
            .. PasswordLineBreak.When(password.AsSpan().ContainsAny('\r', '\n')),
        ];

    /// <summary>The paths must be free of links.</summary>
    public static Finding[] Durable(string what, string path, string[] folders) =>
        OutsideStateFolders.When(
            !folders.Any(folder => $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal)),
            what,
            path,
            string.Join(':', folders)
        );

    public static Finding[] DataFolder(string named, string used) => OtherDataDirectory.When(named != used, named, used);

    public static Finding[] Archive(string mode, bool isConfined) => ArchiveNotConfined.When(!isConfined && mode != "off", mode);

    public static Finding[] OwnSocket(string mounts) =>
        TrustedSocketShared.When(mounts.Contains($" {Options.Sockets} ", StringComparison.Ordinal), Options.Sockets);

    /// <summary>
    /// For a release without a pg_hba.conf. The recipe's own initdb writes only rules that reject, so any other rule in the data
    /// directory's file came with a copy.
    /// </summary>
    public static Finding[] DefaultRules(bool hasHostSockets, bool statesMethod, string file, string rules) =>
        hasHostSockets
            ? [HostSocketNeedsRules.Of()]
            : CopiedRulesIgnored.When(!statesMethod && AdmittingRule().IsMatch(rules), file);

    public static Finding[] HbaFile(string named, string own) => HbaFileIgnored.When(named != own, named);

    /// <summary>
    /// The health hook would fail without naming the cause. After ALTER SYSTEM, only a running server can be repaired.
    /// </summary>
    public static Finding[] Addresses(string addresses, string altered)
    {
        bool isLoopback = addresses
            .Split([' ', ','], StringSplitOptions.RemoveEmptyEntries)
            .All(address => address is "localhost" or "::1" or ['1', '2', '7', '.', ..]);
        return ListensOnGuestLoopback.When(isLoopback && !altered.Contains("\nlisten_addresses"), addresses);
    }

    /// <summary>A former leader that starts by itself would be a second primary.</summary>
    public static Finding[] Membership(bool isMember, bool isConfigured) => PatroniSecretMissing.When(isMember && !isConfigured);

    [GeneratedRegex(@"^[ \t]*(host|include)(?!.*[ \t]reject[ \t\r]*$)", RegexOptions.Multiline)]
    private static partial Regex AdmittingRule();
}
