using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Containers;

/// <summary>
/// Does for a plain server what the daemon and the instance manager do for a guest's, while the older version follows. The
/// container's log has the follow hook's reports.
/// </summary>
internal sealed class FollowerWatch(Hook hook)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Options _options = new(hook.With("VM_PHASE", "follow"));

    /// <summary>Never returns.</summary>
    /// <param name="self">The command that runs this program.</param>
    public int Run(string[] self)
    {
        Directory.CreateDirectory(Options.Sockets);
        new Thread(new DatabaseGuard(new(hook)).Run) { IsBackground = true }.Start();
        new Thread(LetServerStop) { IsBackground = true }.Start();
        while (true)
        {
            // A hook can leave sessions that wait for a frozen server, so each has a process of its own.
            using (Process follow = _options.Program(self[0], [.. self[1..], "postgresql", "follow"]).Spawn(hasPipes: false))
            {
                if (!follow.WaitForExit(TimeSpan.FromHours(1)))
                    follow.Kill(entireProcessTree: true);
                else if (follow.ExitCode != 0)
                    hook.Readiness(false, "The last check of the replication has failed.");
            }
            Thread.Sleep(Interval);
        }
    }

    // A stopping server waits for a busy follower, and Docker would kill it after ten seconds. Its senders exit with their peers.
    private void LetServerStop()
    {
        for (int polls = 0; ; Thread.Sleep(500))
        {
            polls = Lifecycle.IsStopping(_options.Data) ? polls + 1 : 0;
            if (polls is < 3 or > 60)
                continue;
            try
            {
                new ServerPair(_options).Target.Execute("SELECT pg_terminate_backend(pid) FROM pg_stat_subscription");
            }
            catch (HookException)
            {
                // A follower that is down delays nothing.
            }
        }
    }
}
