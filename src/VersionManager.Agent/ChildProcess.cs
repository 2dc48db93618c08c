namespace VersionManager.Agent;

/// <summary>A process that the agent has started. It leads a session.</summary>
internal sealed class ChildProcess(int id, Task<int> exit)
{
    public int Id => id;

    public Task Exit => exit;

    public ProcessTree Tree { get; } = new(id);

    /// <summary>Waits for the process to exit, and returns its exit code.</summary>
    public int Wait() => exit.Result;

    /// <summary>Whether the process exits within the timeout.</summary>
    public bool ExitsWithin(TimeSpan timeout) => exit.Wait(timeout);
}
