using VersionManager.Kernel.Processes;
using static Tmds.Linux.LibC;

namespace VersionManager.Agent;

/// <summary>
/// A process that leads a session, and every process that came of it: those of the session, and the descendants of the process.
/// By the session those are found too whose parents have ended, which makes them children of the agent.
/// </summary>
/// <param name="root">The process's number.</param>
internal sealed class ProcessTree(int root)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Tells all processes of the tree to end, kills those that have not after <paramref name="grace"/>, and returns
    /// when none runs.</summary>
    public void End(TimeSpan grace)
    {
        long start = Environment.TickCount64;
        foreach (int pid in Find())
        {
            ProcessCalls.Kill(pid, SIGTERM);
            // A stopped process acts upon no signal before it is continued.
            ProcessCalls.Kill(pid, SIGCONT);
        }
        while (Find().Count > 0 && Environment.TickCount64 - start < grace.TotalMilliseconds)
            Thread.Sleep(Pause);
        Kill();
    }

    /// <summary>
    /// Signals the processes that their parents have left behind, each once, and waits for them for at most
    /// <paramref name="grace"/>. A shell, as npm starts one, exits on the stop signal without passing it on.
    /// </summary>
    public void StopOrphans(int signal, TimeSpan grace)
    {
        long start = Environment.TickCount64;
        HashSet<int> signalled = [];
        while (Find() is [_, ..] left && Environment.TickCount64 - start < grace.TotalMilliseconds)
        {
            foreach (int pid in left.Where(pid => ProcessStatus.Read(pid) is { } status && !left.Contains(status.Parent)))
            {
                if (signalled.Add(pid))
                    ProcessCalls.Kill(pid, Handles(pid, signal) ? signal : SIGTERM);
            }
            Thread.Sleep(Pause);
        }
    }

    /// <summary>Kills all processes of the tree, and returns when none runs.</summary>
    public void Kill()
    {
        while (Find() is { Count: > 0 } found)
        {
            // All are stopped first, so that none starts another one while its parent is being killed.
            foreach (int pid in found)
                ProcessCalls.Kill(pid, SIGSTOP);
            foreach (int pid in Find())
                ProcessCalls.Kill(pid, SIGKILL);
            Thread.Sleep(Pause);
        }
    }

    /// <summary>The numbers of the processes that run now; zombies do not count.</summary>
    public IReadOnlyList<int> Find()
    {
        var parents = new Dictionary<int, int>();
        var found = new HashSet<int>();
        foreach (int pid in ProcessStatus.Ids())
        {
            if (pid == Environment.ProcessId || ProcessStatus.Read(pid) is not { } status)
                continue;
            parents[pid] = status.Parent;
            if (status.Session == root)
                found.Add(pid);
        }
        if (found.Contains(root))
            found.UnionWith(parents.Keys.Where(pid => DescendsFromRoot(pid, parents)));
        return [.. found];
    }

    // A shell's background jobs ignore SIGINT and SIGQUIT, and would delay the stop until its timeout.
    private static bool Handles(int pid, int signal)
    {
        try
        {
            string mask = File.ReadLines($"/proc/{pid}/status")
                .First(line => line.StartsWith("SigCgt:", StringComparison.Ordinal));
            return ((Convert.ToUInt64(mask[^16..], 16) >> (signal - 1)) & 1) != 0;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private bool DescendsFromRoot(int pid, Dictionary<int, int> parents)
    {
        for (int steps = 0; steps < parents.Count && parents.TryGetValue(pid, out int parent); steps++)
        {
            if (parent == root)
                return true;
            pid = parent;
        }
        return false;
    }
}
