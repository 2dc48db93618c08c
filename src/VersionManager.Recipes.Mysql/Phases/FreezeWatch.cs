using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Phases;

/// <summary>
/// Ends the follow hook with a report if the follower stops responding. A timeout on the hook's own statements cannot do that,
/// because a comparison may take long.
/// </summary>
internal sealed class FreezeWatch : IDisposable
{
    private volatile bool _isDisposed;

    public FreezeWatch(ServerPair servers)
    {
        Server follower = servers.TargetServer;
        new Thread(Watch) { IsBackground = true }.Start();

        void Watch()
        {
            while (!_isDisposed && !follower.IsFrozen())
                Thread.Sleep(TimeSpan.FromSeconds(1));
            if (_isDisposed)
                return;
            servers.Hook.Readiness(false, $"{SwitchFacts.CheckResponse(servers.Cutover.To, isFrozen: true)[0]}", isStalled: true);
            // The hook's other threads wait for the follower. The exit also ends their snapshot of the source.
            Environment.Exit(0);
        }
    }

    public void Dispose() => _isDisposed = true;
}
