using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Instance;

/// <summary>The pgBackRest stanza that a server archives to. It accepts the WAL of one system identifier at a time.</summary>
internal sealed partial class BackupStanza(Tool pgbackrest)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly string[] Offline = ["--no-online", "--log-level-file=off", "--log-level-stderr=warn"];

    /// <summary>Null unless archive_command runs pgBackRest itself.</summary>
    public static BackupStanza? Of(Options options, Server server) =>
        Parse(server.Value<string>("SHOW archive_command")) is [string program, .. string[] arguments]
            ? new(options.Program("", arguments) with { Program = program })
            : null;

    /// <summary>The program and the options that locate the stanza, or nothing if the command needs a shell.</summary>
    public static string[] Parse(string command) =>
        Command().Match(command) is { Success: true } match && command.Contains(" archive-push", StringComparison.Ordinal)
            ?
            [
                match.Groups[1].Value,
                .. Option().Matches(command).Select(option => $"{option.Groups[1]}={option.Groups[2].Value.Trim('"', '\'')}"),
            ]
            : [];

    /// <summary>
    /// An inactive version writes WAL while it follows the active one. If the stanza rejects that WAL, no backup needs it, and
    /// it would fill the disk.
    /// </summary>
    public static void ReleaseRejectedWal(Options options)
    {
        string folder = Path.Join(options.Data, "pg_wal", "archive_status");
        // Listed first: a stanza that changes to this version afterwards has no backup as old as these files.
        string[] waiting = Directory.Exists(folder) ? Directory.GetFiles(folder, $"{new string('?', 24)}.ready") : [];
        string last = Files.ReadOrEmpty(LastActiveWal(options));
        waiting = [.. waiting.Where(file => string.CompareOrdinal(Path.GetFileNameWithoutExtension(file), last) > 0)];
        if (waiting.Length == 0 || !Fence.IsRaised(options) || !Lifecycle.IsReady(options.Data))
            return;
        Server own = ServerPair.ConnectToOwn(options);
        string system = own.SystemIdentifier();
        if (Of(options, own)?.Systems() is not [_, ..] systems || systems.Any(other => other is null || other == system))
            return;
        foreach (string file in waiting.Where(File.Exists))
            File.Move(file, Path.ChangeExtension(file, "done"), overwrite: true);
    }

    /// <summary>Exempts the WAL up to now, which has clients' writes, from <see cref="ReleaseRejectedWal"/>.</summary>
    public static void ProtectWal(Options options, Session session)
    {
        const string Current = """
            SELECT pg_walfile_name(pg_current_wal_insert_lsn())
            WHERE NOT pg_is_in_recovery() AND current_setting('archive_command') ~ 'pgbackrest'
            """;
        foreach (string name in session.Query(Current, row => row.GetString(0)))
            Files.Replace(LastActiveWal(options), name);
    }

    /// <summary>Fails if pgBackRest predates the server of a data directory.</summary>
    public void AssertSupports(string data)
    {
        const string Scratch = $"{Options.Sockets}/stanza-trial";
        Files.DeleteFolder(Scratch);
        (pgbackrest with { Arguments = [], Variables = pgbackrest.Variables.Clear() })
            .With("--no-config", "--stanza=trial", $"--repo1-path={Scratch}", $"--pg1-path={data}")
            .With([.. Offline, "stanza-create"])
            .Run("", Timeout);
    }

    /// <summary>The system identifier that each repository accepts; null for one that cannot be read.</summary>
    public string?[] Systems() =>
        JsonNode.Parse(pgbackrest.With("--output=json", "--log-level-console=off", "info").Run("", Timeout))
            is JsonArray
                and [JsonObject stanza]
            ?
            [
                .. (stanza["repo"] as JsonArray ?? []).Select(repository =>
                    (stanza["db"] as JsonArray ?? [])
                        .Where(system => JsonNode.DeepEquals(system!["repo-key"], repository!["key"]))
                        .MaxBy(system => (int)system!["id"]!)
                        ?["system-id"]?.ToString()
                ),
            ]
            : [];

    /// <summary>Makes it accept the server of a data directory. Earlier backups and WAL stay in folders of their own.</summary>
    public void Upgrade(string data) => pgbackrest.With([$"--pg1-path={data}", .. Offline, "stanza-upgrade"]).Run("", Timeout);

    private static string LastActiveWal(Options options) => Path.Join(options.State, "last-active-wal");

    [GeneratedRegex(@"^\s*((?:/[\w./-]*/)?pgbackrest)\s[^;&|$`\\]*$")]
    private static partial Regex Command();

    [GeneratedRegex("""\s(--(?:stanza|config[a-z-]*|repo[0-9]+-[a-z0-9-]+))(?:=|\s+)("[^"]*"|'[^']*'|[^\s-]\S*)""")]
    private static partial Regex Option();
}
