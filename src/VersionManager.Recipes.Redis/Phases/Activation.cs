using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>The health, activate and deactivate hooks.</summary>
internal sealed class Activation(Options options)
{
    private static readonly TimeSpan RejoinTimeout = TimeSpan.FromSeconds(10);
    private readonly StateFolder _state = options.Own;

    private bool HasSentinel => File.Exists(_state.Sentinel) && _state.IsSupervised;

    /// <summary>Succeeds when the server has loaded its data and accepts clients.</summary>
    public void CheckHealth()
    {
        // Protected mode would admit a connection to 127.0.0.1, but no client of another host.
        using var server = new Server(options, isOwn: true)
        {
            Host = Bind.ListensLocally(options) ? "127.0.0.1" : options.Hook.Require("VM_ADDRESS"),
        };
        // A replica is not at fault if its primary is down.
        if (server.Connect().Try("PING").Error is string error && !error.StartsWith("MASTERDOWN", StringComparison.Ordinal))
            throw new HookException($"PING failed on the server: {error}");
    }

    /// <summary>Makes the server writable. After an interrupted copy, the previous data returns first.</summary>
    public void Activate()
    {
        if (_state.HasPartialCopy)
            _state.Send(Request.Revert);
        // No cleanup may revert the data of an active version.
        Files.Delete(_state.CopyId);
        InactiveChanges.Forget(options, isOwn: true);
        if (File.Exists(_state.Isolated))
            _state.Send(Request.Rejoin);
        using Server server = Open();
        // Clients wait for this hook. A password setting that is meant for the server's next start must not lock them out.
        string? error = server.LogIn();
        if (error is null)
        {
            server.Detach();
            new Shutdown(server).DiscardTransientSnapshot();
            // The supervising process may still be suspending the candidacy of a server that has just started.
            if (File.Exists(_state.Restarted))
                TrySend(Request.Unlock);
            Candidacy.Restore(server);
            WriteLock.Unlock(server);
        }
        else
        {
            options.Hook.Print($"Could not check whether the server is a replica: {error}");
            TrySend(Request.Unlock);
        }
        if (HasSentinel)
            _state.Send(Request.StartSentinel);
        if (error is null && options.IsShadow)
            WriteLock.Set(server, WriteLock.CountName, 0);
        else if (error is null && File.Exists(_state.Restarted))
            AwaitPeers(server);
    }

    /// <summary>Makes the server reject writes by any route, also from open connections and scripts.</summary>
    public void Deactivate()
    {
        if (HasSentinel)
            _state.Send(Request.StopSentinel);
        if (!options.MayLock)
            return;
        using Server server = Open();
        if (server.LogIn() is string error)
        {
            if (!TrySend(Request.Lock))
                throw new HookException(
                    $"Cannot log in to make the server reject writes. Set REDIS_PASSWORD to its current password: {error}"
                );
            return;
        }
        // The fence closes only TCP connections.
        if (options.Socket is string socket)
            server.Try("CLIENT", "KILL", "LADDR", RawText.From($"{socket}:0"));
        // The check refuses to copy from or to a server without CONFIG.
        if (server.HasConfig)
            WriteLock.Lock(server);
    }

    // During an import, a longer wait would make the Cluster nodes on other hosts fail over.
    private static bool HasRejoined(Server server) =>
        server.Refresh().Has("cluster_enabled")
            ? server.ClusterInfo() is var cluster && (cluster["cluster_state"] == "ok" || !cluster.Has("cluster_slots_assigned"))
        : server.Info.IsPrimary ? server.Info.Number("min_slaves_good_slaves") >= WriteLock.Of(server).Required
        : server.Info.IsLinked;

    // For some seconds after a start, a replicated server rejects commands. Its peers may also be down, so the wait is limited.
    private void AwaitPeers(Server server)
    {
        if (options.Cutover.Members.Length > 1)
            TrySend(Request.TrackRole);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < RejoinTimeout && !HasRejoined(server); )
            Thread.Sleep(20);
        File.Delete(_state.Restarted);
    }

    private Server Open() =>
        new Server(options, isOwn: true) is var server && server.TryOpen()
            ? server
            : throw new HookException($"The server does not listen on port {options.Port} yet.");

    private bool TrySend(Request request)
    {
        try
        {
            _state.Send(request);
            return true;
        }
        catch (HookException)
        {
            return false;
        }
    }
}
