using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>Holds the verifier's trackers from the pre-copy to the pause, when no hook runs.</summary>
internal sealed class Trackers(int index)
{
    private readonly Dictionary<bool, ChangeTracker> _byIsOwn = [];

    /// <summary>The hook's variables tell how to reach the other version.</summary>
    public void Start(bool isOwn, Hook hook)
    {
        if (_byIsOwn.Remove(isOwn, out ChangeTracker? earlier))
            earlier.Dispose();
        _byIsOwn[isOwn] = new ChangeTracker(new Server(Options.OfAllServers(hook)[index], isOwn));
    }

    public void Print(bool isOwn, Hook hook)
    {
        foreach (string name in _byIsOwn.GetValueOrDefault(isOwn)?.Take() ?? throw new HookException("The changes are unknown."))
            hook.Print(Words.Quote(name));
    }

    public void Stop()
    {
        foreach (ChangeTracker tracker in _byIsOwn.Values)
            tracker.Dispose();
        _byIsOwn.Clear();
    }
}
