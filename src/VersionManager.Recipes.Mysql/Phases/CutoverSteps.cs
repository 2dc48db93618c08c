using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Phases;

/// <summary>The steps of the pause run in the supervising process, which has the connections.</summary>
internal sealed class CutoverSteps(Hook hook) : ICutoverSteps, IDisposable
{
    private const string RebuildRate = "32";

    private readonly ServerPair _servers = new(hook);
    private readonly StateFolder _state = new Options(hook).State;

    public Decision Decide(CopyHistory history) => new Check(_servers).Run(history);

    public void Precopy(CutoverPlan plan) => new Precopy(_servers, plan).Run();

    public void FinalCopy(CutoverPlan plan) => _state.Send(ManagerCommands.Final, hook);

    public void Verify() => _state.Send("verify", hook);

    // After a failed shadow, no server has been started. The source has nothing to clean up.
    public void CleanUp()
    {
        if (File.Exists(_state.Login))
            _state.Send("cleanup", hook);
    }

    public void WatchCopy() => new Follow(_servers).Watch();

    public void Follow() => new Follow(_servers).Run();

    public void Unfollow() => new Follow(_servers).Stop();

    public void RebuildFollower(CutoverPlan plan)
    {
        _servers.Dispose();
        using var limited = new ServerPair(hook.With(Options.CopyRate.Name, Options.CopyRate.Text(hook) ?? RebuildRate));
        new Precopy(limited, plan).RebuildFollower();
    }

    public void Dispose() => _servers.Dispose();
}
