using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>
/// Takes every key through a stop. A server without persistence gets a snapshot that is deleted when it has clients again, or
/// those keys would return after a crash. A snapshot that the operator made is never deleted.
/// </summary>
internal sealed class Shutdown(Server server)
{
    private const string Setting = "shutdown-on-sigterm";
    private readonly StateFolder _state = server.State;
    private readonly DataFiles _files = new(server.Options);
    private readonly bool _statesLog = server.Options.Config.IsOn("appendonly", true);

    /// <summary>Fails if the configuration forbids saving at a stop, or if the server is older than Redis 7.0.</summary>
    public bool TryMakeItSave() =>
        server[Setting] is [_, ..] mode
        && !mode.Contains("nosave", StringComparison.Ordinal)
        && (server["save"].Length > 0 || server.Try("CONFIG", "SET", Setting, "save").IsOk);

    /// <summary>Makes the server save, unless the next start finds every write in the append-only file.</summary>
    public void Prepare()
    {
        bool hasLog = server["appendonly"] == "yes";
        if ((!hasLog || !(_files.StartsFromLog || _statesLog)) && TryMakeItSave() && !hasLog && _files.StartsFromLog)
            _files.Carry("appendonly", "\"no\"");
        if (!File.Exists(_files.Snapshot))
            File.WriteAllText(_state.Transient, "");
    }

    /// <summary>The server notices a signal only at its next timer, up to 100 ms later. This works at once.</summary>
    public void Hasten()
    {
        if (server[Setting] is [_, ..] mode)
            server.Try(["SHUTDOWN", .. mode.Split(' ').Where(word => word != "default")]);
    }

    public void DiscardTransientSnapshot()
    {
        if (!File.Exists(_state.Transient))
            return;
        // With a log, the next start would take a missing snapshot as a reason to load that outdated file.
        if ((!_statesLog || _files.Logs is []) && server.IsVolatile() && server[Setting] == "save")
            File.Delete(_state[RawText.Decode(server["dbfilename"])]);
        File.Delete(_state.Transient);
        Files.Sync(_state.Folder);
    }
}
