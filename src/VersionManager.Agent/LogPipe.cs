using VersionManager.Kernel.Processes;

namespace VersionManager.Agent;

/// <summary>Puts a pipe between the guest's processes and its log file. Unlike the file, a pipe cannot be truncated by opening
/// <c>/dev/stdout</c>. The agent reads it, so logging does not depend on the daemon.</summary>
internal sealed class LogPipe
{
    private const int SmallBatch = 4096;

    private readonly int _log = ProcessCalls.KeepStandardError();
    private readonly StandardPipe _pipe = StandardPipe.Create();
    private readonly byte[] _buffer = new byte[64 * 1024];
    private readonly Lock _lock = new();

    /// <summary>Redirects the agent's standard output and error, which the application inherits.</summary>
    public void Start()
    {
        _pipe.ReplaceOutput();
        AgentThread.Start("log", Copy);
    }

    /// <summary>Writes all output so far to the log, and returns the number of bytes that were pending.</summary>
    public int Flush()
    {
        lock (_lock)
            return _pipe.DrainTo(_log, _buffer);
    }

    /// <summary>Logs a message of the agent, after all output so far.</summary>
    public void Say(string text)
    {
        Flush();
        ProcessCalls.WriteLine(_log, "vmproxy init: " + text);
    }

    private void Copy()
    {
        while (true)
        {
            _pipe.WaitForData();
            // Without the pause, every line of an access log would cost a context switch.
            if (Flush() < SmallBatch)
                Thread.Sleep(1);
        }
    }
}
