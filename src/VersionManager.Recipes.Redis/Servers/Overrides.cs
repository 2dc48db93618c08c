using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Servers;

/// <summary>
/// Temporary changes to a server's settings. The original is saved first, since a hook can be killed, and under the server's run
/// id, since a restart restores it too.
/// </summary>
internal static class Overrides
{
    public const string Preamble = "aof-use-rdb-preamble";
    private const string Title = "proc-title-template";
    private const string ShadowPrefix = " vmproxy-shadow:";

    public static void Override(this Server server, string name, string value)
    {
        string present = server[name];
        if (present == value)
            return;
        Dictionary<string, string> originals = StateFolder.ReadSettings(FileOf(server));
        if (originals.TryAdd(name, present))
            StateFolder.WriteSettings(FileOf(server), originals, isDurable: false);
        server[name] = value;
    }

    public static string Original(this Server server, string name) =>
        StateFolder.ReadSettings(FileOf(server)).GetValueOrDefault(name) ?? server[name];

    public static void RestoreSettings(this Server server)
    {
        Dictionary<string, string> carried = StateFolder.ReadSettings(server.State.Carried);
        foreach ((string name, string value) in StateFolder.ReadSettings(FileOf(server)))
        {
            // A client's CONFIG REWRITE has saved the temporary value.
            if (
                carried.TryGetValue(name, out string? saved)
                && saved != value
                && saved == server[name]
                && server.State.IsSupervised
            )
                server.State.Send(Request.Carry, $"{name} {Words.Quote(value)}");
            server[name] = value;
        }
        Files.Delete(FileOf(server));
    }

    /// <summary>All settings, without temporary changes and without the lock.</summary>
    public static Dictionary<string, string> Settings(this Server server)
    {
        Dictionary<string, string> settings = [];
        foreach (string[] pair in server.Call("CONFIG", "GET", "*").Chunk(2))
            settings[pair[0]] = pair[1];
        RemoveShadow(settings);
        foreach (
            (string name, string value) in StateFolder
                .ReadSettings(FileOf(server))
                .Concat(StateFolder.ReadSettings(server.State.Suspended))
        )
            settings[name] = value;
        RemoveLock(settings);
        return settings;
    }

    public static void RemoveShadow(Dictionary<string, string> settings)
    {
        if (SavedForShadow(settings.GetValueOrDefault(Title, "")) is [string title, string preamble, string log, string sync])
            (settings[Title], settings[Preamble], settings["appendonly"], settings["appendfsync"]) = (title, preamble, log, sync);
    }

    public static void RemoveLock(Dictionary<string, string> settings)
    {
        WriteLock original = WriteLock.Of(settings.GetValueOrDefault).Unlocked;
        (settings[WriteLock.CountName], settings[WriteLock.LagName]) = ($"{original.Count}", $"{original.Lag}");
    }

    /// <summary>A failed shadow loses its files, so the source keeps the original values itself, in its process title.</summary>
    public static void LogCommandsForShadow(this Server source)
    {
        string title = source[Title];
        if (SavedForShadow(title) is null)
            title += $"{ShadowPrefix}{source[Preamble]},{source["appendonly"]},{source["appendfsync"]}";
        string sync = source["appendonly"] == "yes" ? source["appendfsync"] : "no";
        source.Call("CONFIG", "SET", Title, title, Preamble, "no", "appendonly", "yes", "appendfsync", sync);
    }

    public static void RestoreAfterShadow(this Server source)
    {
        if (SavedForShadow(source[Title]) is not [string title, string preamble, string log, string sync])
            return;
        source.Call("CONFIG", "SET", Preamble, preamble, "appendonly", log, "appendfsync", sync);
        if (log == "yes")
            source.StartRewrite();
        source[Title] = title;
    }

    private static string[]? SavedForShadow(string title) =>
        title.Split(ShadowPrefix) is [string original, string saved] ? [original, .. saved.Split(',')] : null;

    private static string FileOf(Server server) => server.Options.Work($"originals-{server.Info["run_id"]}");
}
