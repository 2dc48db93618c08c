using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Redis.Servers;

/// <summary>Makes a server write its files.</summary>
internal static class Persistence
{
    public static bool IsVolatile(this Server server) => server.HasConfig && server["appendonly"] == "no" && server["save"] == "";

    public static void StartRewrite(this Server server) => RunWhenIdle(server, "BGREWRITEAOF");

    /// <summary>After a full synchronization, the append-only file holds the old data until its rewrite has finished.</summary>
    public static void AwaitRewrite(this Server server)
    {
        static bool HasFailed(Info info) => info.Has("aof_enabled") && info["aof_last_bgrewrite_status"] != "ok";

        // The status may be left from an earlier failure, such as a disk that is no longer full.
        if (HasFailed(server.Refresh()) && server.Try("BGREWRITEAOF").IsOk)
            server.Refresh();
        server.WaitWhile(info => info.Has("aof_rewrite_in_progress") || (info.Has("aof_rewrite_scheduled") && !HasFailed(info)));
        if (HasFailed(server.Info))
            throw new HookException(
                $"The append-only file of {server.Label} could not be rewritten. Check the free disk space and the server's log."
            );
    }

    /// <summary>Returns when all data is in the server's files, which a supervising process must still flush.</summary>
    public static void Persist(this Server server)
    {
        if (!server.Info.Has("aof_enabled"))
        {
            RunWhenIdle(server, "SAVE");
            return;
        }
        if (server.State.IsSupervised && !server.Refresh().Has("aof_buffer_length"))
            return;
        server.Override("appendfsync", "always");
        server.Override("no-appendfsync-on-rewrite", "no");
        if (server.State.IsSupervised)
        {
            if (server.Refresh()["aof_last_write_status"] != "ok")
                throw new HookException($"The append-only file of {server.Label} cannot be written. Check the free disk space.");
            return;
        }
        WriteLock.Unlock(server);
        // This changes nothing but is logged as a write, so the response comes after an fsync. Redis 7.0 has no WAITAOF.
        server.Call("SWAPDB", "0", "0");
    }

    private static void RunWhenIdle(Server server, string command)
    {
        while (server.Try(command).Error is string error)
        {
            if (!error.Contains("in progress", StringComparison.Ordinal))
                throw new HookException($"{command} failed on {server.Label}. Check the free disk space and its 'dir': {error}");
            Thread.Sleep(10);
        }
    }
}
