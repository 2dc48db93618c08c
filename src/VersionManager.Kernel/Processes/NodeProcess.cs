using System.Globalization;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Processes;

/// <summary>
/// A process of the node that a later daemon finds again, such as a guest's or a gateway's. The kernel gives a number to another
/// process later, but never with the same start time in the same boot of the host.
/// </summary>
/// <param name="Id">The process's number.</param>
/// <param name="StartTicks">When the process started, in clock ticks after the host booted.</param>
/// <param name="BootId">The kernel's id of that boot of the host.</param>
internal sealed record NodeProcess(int Id, long StartTicks, string BootId)
{
    /// <summary>The process that has the number now; null where there is none, or it has ended.</summary>
    public static NodeProcess? Find(int id) =>
        ProcessStatus.Read(id) is { } status ? new NodeProcess(id, status.StartTicks, ReadBootId()) : null;

    /// <summary>Whether the host has been restarted since.</summary>
    public bool IsOfEarlierBoot() => BootId != ReadBootId();

    /// <summary>Whether the process still runs.</summary>
    public bool IsAlive() => Find(Id) == this;

    /// <summary>Asks the process to end (SIGTERM), where it still runs.</summary>
    public void Terminate()
    {
        if (IsAlive())
            ProcessCalls.Kill(Id, SIGTERM);
    }

    /// <summary>Kills the process (SIGKILL), if it still runs.</summary>
    public void Kill()
    {
        if (IsAlive())
            ProcessCalls.Kill(Id, SIGKILL);
    }

    /// <summary>Asks the process to end, and waits until it has, or <paramref name="grace"/> is over.</summary>
    public Task EndAsync(TimeSpan grace, TimeProvider time, CancellationToken cancellation)
    {
        Task ended = WaitAsync();
        Terminate();
        return Task.WhenAny(ended, Task.Delay(grace, time, cancellation));
    }

    /// <summary>Completes when the process has ended.</summary>
    public Task WaitAsync()
    {
        int descriptor = ProcessCalls.OpenProcess(Id);
        if (descriptor < 0 || !IsAlive())
            return Task.CompletedTask;
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // The kernel tells of the end through the descriptor, also to who is not the parent. The thread only waits, so its stack
        // is small.
        const int stack = 128 * 1024;
        new Thread(
            () =>
            {
                ProcessCalls.WaitAndClose(descriptor);
                ended.SetResult();
            },
            stack
        )
        {
            IsBackground = true,
            Name = "process " + Id.ToString(CultureInfo.InvariantCulture),
        }.Start();
        return ended.Task;
    }

    private static string ReadBootId() => File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();
}
