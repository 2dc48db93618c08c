namespace VersionManager.Recipes.Redis.Servers;

/// <summary>
/// Keeps Sentinel and Cluster from promoting a server between its start and its activation. An excluded member stays in that
/// state, and as a primary it would serve nobody.
/// </summary>
internal static class Candidacy
{
    public static void Suspend(Server server)
    {
        (string name, string value) = server.Options.IsCluster
            ? ("cluster-replica-no-failover", "yes")
            : ("replica-priority", "0");
        StateFolder.WriteSettings(server.State.Suspended, new() { [name] = server[name] }, isDurable: false);
        server[name] = value;
    }

    /// <summary>A rewrite with the temporary value must be collected while the original is still on file.</summary>
    public static void Restore(Server server, Action? collectRewrites = null)
    {
        if (!File.Exists(server.State.Suspended))
            return;
        foreach ((string name, string value) in StateFolder.ReadSettings(server.State.Suspended))
            server[name] = value;
        collectRewrites?.Invoke();
        File.Delete(server.State.Suspended);
    }
}
