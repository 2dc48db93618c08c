using System.Text.Json.Nodes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Checking;

/// <summary>A cluster that Patroni manages, with its dynamic and local configuration.</summary>
internal sealed record PatroniFacts(JsonObject Dynamic, JsonObject Local, int TargetMajor)
{
    /// <summary>The versions that Patroni should run, but does not.</summary>
    public string[] Unmanaged { get; init; } = [];
    public bool IsStandby { get; init; }
    public string? BackupObstacle { get; init; }
    public string[]? Ports { get; init; }
    public bool SetsSynchronous { get; init; }
    public string[] ReleaseSettings { get; init; } = [];
    public string? StoreError { get; init; }
    public Version? Program { get; init; }

    public static PatroniFacts Observe(ServerPair servers)
    {
        const string IsManaged = "SELECT current_setting('config_file') LIKE '%/patroni/postgresql.conf'";
        const string Synchronous =
            "SELECT count(*) > 0 FROM pg_file_settings WHERE name ~ '^synchronous_' AND sourcefile ~ '/patroni/'";
        var patroni = new Patroni(servers.Options);
        Server[] managed = servers.Cutover.IsForward ? [servers.Source] : [servers.Source, servers.Target];
        var facts = new PatroniFacts(PatroniCluster.ConfigurationOf(servers.Source), patroni.Local, servers.Target.Major)
        {
            Unmanaged = [.. managed.Where(server => !server.Value<bool>(IsManaged)).Select(server => server.Version)],
            IsStandby = servers.Source.IsStandby,
        };
        if (!servers.Cutover.IsForward)
            return facts;
        string release = Files.ReadOrEmpty(Path.Join(servers.Hook["VM_PATH"], "postgresql.conf"));
        return facts.WithProgram(patroni, servers.Source) with
        {
            BackupObstacle = BaseBackup.Obstacle(servers.Options),
            Ports = servers.Hook["VM_PORTS"]?.Split(' '),
            SetsSynchronous = servers.Source.Value<bool>(Synchronous),
            ReleaseSettings = [.. release.Split('\n').Select(line => line.Split('=')[0].Trim())],
        };
    }

    private PatroniFacts WithProgram(Patroni patroni, Server source)
    {
        // A switch runs the check twice, and patronictl starts slowly.
        const string Passed = $"{Options.Sockets}/patroni-checked";
        if (File.Exists(Passed))
            return this;
        TimeSpan limit = TimeSpan.FromSeconds(40);
        try
        {
            patroni.Control("show-config", PatroniCluster.ScopeOf(source)).Run("", limit);
        }
        catch (HookException error)
        {
            return this with { StoreError = error.Message };
        }
        Version? needed = PatroniDecision.Needed(TargetMajor);
        string text = needed is null ? "" : patroni.Control("version").Run("", limit);
        if (!Version.TryParse(text.Split(' ')[^1], out Version? found) || found >= needed)
            File.WriteAllText(Passed, "");
        return this with { Program = found };
    }
}
