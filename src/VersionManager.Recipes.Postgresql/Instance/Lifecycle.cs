using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Collations;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Instance;

/// <summary>The health and stop hooks, and waiting for a server that is starting.</summary>
internal static class Lifecycle
{
    /// <summary>Exists while the recipe itself restarts the server of a version that is not active.</summary>
    public const string MaintenanceFile = $"{Options.Sockets}/maintenance";

    /// <summary>
    /// The server must accept connections at the node's address, or on loopback if the host's clients reach that.
    /// </summary>
    public static void CheckHealth(Options options)
    {
        if (RepairStatus.CheckHealth(options))
            return;
        bool wasInMaintenance = File.Exists(MaintenanceFile);
        string address = options.Hook.Require("VM_ADDRESS");
        bool IsReady(string host)
        {
            string[] arguments = [$"--host={host}", $"--port={options.Port}", $"--username={options.Superuser}"];
            using var probe = options.Program("pg_isready", [.. arguments, "--dbname=postgres"]).Spawn(hasPipes: false);
            probe.WaitForExit();
            return probe.ExitCode == 0;
        }
        if (IsReady(address) || (options.Hook["VM_LOOPBACK_CLIENTS"] is not null && IsReady("127.0.0.1")))
        {
            AssertRole(options);
            return;
        }
        if (!wasInMaintenance && !File.Exists(MaintenanceFile))
            throw new HookException($"{address}:{options.Port} accepts no connections.");
    }

    /// <summary>Requests a fast shutdown. After SIGTERM the server would wait for every client to disconnect.</summary>
    public static void Stop(Options options)
    {
        if (Patroni.IsRunning)
        {
            new Patroni(options).Halt();
            return;
        }
        string data = options.Postmaster is null
            ? ServerPair.ConnectToOwn(options).Value<string>("SHOW data_directory")
            : options.Data;
        options.Program("pg_ctl", "stop", $"--pgdata={data}", "--mode=fast", "--no-wait").Run();
    }

    /// <summary>Waits for as long as recovery takes. If the server exits, so does the guest.</summary>
    public static void AwaitReady(Options options, CancellationToken killed = default)
    {
        for (int attempt = 0; !IsReady(options.Data); attempt++)
        {
            if (killed.IsCancellationRequested || (attempt > (Patroni.IsRunning ? 6000 : 500) && options.Postmaster is null))
                throw new HookException($"The server did not start. See {FrontEnd.Current.Log}.");
            Thread.Sleep(20);
        }
    }

    /// <summary>Whether a server accepts connections, according to its lock file.</summary>
    public static bool IsReady(string data) => Status(data) == "ready";

    /// <summary>Whether a server has begun to shut down, according to its lock file.</summary>
    public static bool IsStopping(string data) => Status(data) == "stopping";

    private static string? Status(string data) =>
        Files.ReadOrEmpty(Path.Join(data, "postmaster.pid")).Split('\n').ElementAtOrDefault(7)?.Trim();

    // Patroni starts a leader as a standby of nothing, where clients' writes would fail.
    private static void AssertRole(Options options)
    {
        if (!Patroni.IsRunning || Fence.IsRaised(options))
            return;
        using Session session = Server.OpenAny(options, Options.Sockets);
        if (session.Value<bool>("SELECT pg_is_in_recovery() AND current_setting('primary_conninfo') = ''"))
            throw new HookException("Patroni has neither promoted the server nor given it a leader.");
    }
}
