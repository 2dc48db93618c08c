using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>Keeps a server's replication role through restarts.</summary>
internal sealed class Role(Options options)
{
    public static readonly Rule RoleNotSaved = Rule.Warning(Harm.None, "Cannot save the replication role: {error}");

    private const string NoPrimary = "no one";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Also held while the server's files are exchanged.</summary>
    public Lock Saving { get; } = new();

    private bool IsTracked =>
        File.Exists(options.Own.Role) || options.Config["replicaof"] is not null || File.Exists(options.Own.Sentinel);

    /// <summary>The arguments of replicaof, or null for a primary. All nodes may share a line that names one of them.</summary>
    public string? Primary() =>
        Words.Split(File.Exists(options.Own.Role) ? RawText.ReadFile(options.Own.Role) : options.Config["replicaof"] ?? "")
            is [string host, string port]
        && Words.Number(port) > 0
        && !((port == $"{options.Port}" || port == options.Config["tls-port"]) && Members.IsSelf(options, host))
            ? $"{Words.Quote(host)} {port}"
            : null;

    public void Save(Server server, bool startsTracking = false)
    {
        lock (Saving)
        {
            if (options.IsCluster || !(startsTracking || IsTracked))
                return;
            var info = new Info(server.Call("INFO", "replication")[0]);
            if (info["master_host"] != options.Link)
                StateFolder.Write(
                    options.Own.Role,
                    info.IsPrimary ? $"{NoPrimary}\n" : $"{Words.Quote(info["master_host"])} {info["master_port"]}\n"
                );
        }
    }

    /// <summary>Never returns. Sentinel disconnects all clients when it changes a role, so that is saved at once.</summary>
    public void Watch()
    {
        for (string? reported = null; ; Thread.Sleep(Interval))
        {
            try
            {
                using var server = new Server(options, isOwn: true);
                if (!IsTracked || !server.TryOpen())
                    continue;
                for (server.Connect(); IsTracked; server.Closes(Interval))
                    Save(server);
            }
            catch (Exception error) when (Hook.IsExpected(error))
            {
                if (reported != error.Message)
                    options.Hook.Report([RoleNotSaved.Of(reported = error.Message)]);
            }
        }
    }
}
