using Microsoft.Win32.SafeHandles;
using VersionManager.Kernel.Processes;

namespace VersionManager.Agent;

/// <summary>Starts and reaps the agent's children. As process 1, the agent also inherits every orphan.</summary>
internal sealed class ChildTable
{
    // Also the monitor on which the reaper waits while there is no child.
    private readonly Dictionary<int, TaskCompletionSource<int>> _running = [];

    /// <summary>Starts a child as <see cref="InitCalls.Spawn"/> does.</summary>
    public ChildProcess Start(
        IReadOnlyList<string> arguments,
        IReadOnlyList<string> environment,
        IReadOnlyList<SafeFileHandle> streams,
        string? terminal = null
    )
    {
        var exit = new TaskCompletionSource<int>();
        lock (_running)
        {
            int id = InitCalls.Spawn(arguments, environment, streams, terminal);
            _running[id] = exit;
            Monitor.Pulse(_running);
            return new ChildProcess(id, exit.Task);
        }
    }

    /// <summary>Call this after registering signal handlers, because the first one also installs .NET's own reaper.</summary>
    public void StartReaping()
    {
        InitCalls.DisableRuntimeReaping();
        AgentThread.Start("reap", Reap);
    }

    private void Reap()
    {
        while (true)
        {
            (int Id, int ExitCode)? reaped = InitCalls.ReapAny();
            lock (_running)
            {
                if (reaped is { } child && _running.Remove(child.Id, out TaskCompletionSource<int>? exit))
                    exit.SetResult(child.ExitCode);
                else if (reaped is null && _running.Count == 0)
                    Monitor.Wait(_running);
            }
        }
    }
}
