namespace VersionManager.Agent;

/// <summary>The agent's background threads. They do little, so their stacks are small.</summary>
internal static class AgentThread
{
    private const int StackBytes = 256 * 1024;

    public static Thread Start(string name, ThreadStart work)
    {
        var thread = new Thread(work, StackBytes) { IsBackground = true, Name = name };
        thread.Start();
        return thread;
    }
}
