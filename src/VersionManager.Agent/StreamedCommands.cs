namespace VersionManager.Agent;

/// <summary>The running processes of operators' commands, which a cutover kills at its fence.</summary>
internal sealed class StreamedCommands
{
    private readonly HashSet<ChildProcess> _running = [];
    private long _killedBefore;

    /// <summary>Starts a command's process, unless a later request to kill has overtaken it.</summary>
    /// <exception cref="InvalidOperationException">It was overtaken.</exception>
    public ChildProcess Start(long number, Func<ChildProcess> start)
    {
        lock (_running)
        {
            if (number < _killedBefore)
                throw new InvalidOperationException("A cutover cancelled the command before it had started.");
            ChildProcess process = start();
            _running.Add(process);
            return process;
        }
    }

    /// <summary>Forgets a process that has exited.</summary>
    public void Remove(ChildProcess process)
    {
        lock (_running)
            _running.Remove(process);
    }

    /// <summary>Kills the commands with a lower number, and returns when none of their processes is left.</summary>
    public void KillBefore(long number)
    {
        lock (_running)
        {
            _killedBefore = number;
            foreach (ChildProcess process in _running)
                process.Tree.Kill();
        }
    }
}
