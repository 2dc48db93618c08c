using System.ComponentModel;
using System.Diagnostics;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Guests.Protocol;
using VersionManager.Kernel.Processes;

namespace VersionManager.Agent;

/// <summary>Runs the release's worker while the daemon wants it, one process at a time. A worker that exits is restarted without
/// its guest, so that an outage of the queue does not take the server down.</summary>
internal sealed class WorkerSupervisor(AgentSpec spec, Func<ChildProcess> start, Action<string> log, Action<AgentEnd> crashed)
{
    private static readonly Backoff Restarts = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
    private static readonly TimeSpan Stable = TimeSpan.FromSeconds(30);

    // A monitor, because threads also wait on it.
    private readonly object _gate = new();
    private ChildProcess? _process;
    private (long Since, TimeSpan Timeout)? _drain;
    private long _latest;
    private bool _isWanted;

    /// <summary>Carries out a worker command. Each has its own thread, so one that arrives late is ignored.</summary>
    public CommandResult Apply(GuestCommand command)
    {
        Set(command.Number, command.Kind == GuestCommandKind.StartWorker, command.Timeout);
        if (command.Kind == GuestCommandKind.StopWorker)
            WaitForExit();
        return CommandResult.Done;
    }

    /// <summary>Signals the worker, and never starts it again.</summary>
    public void Close(TimeSpan timeout) => Set(long.MaxValue, isWanted: false, timeout);

    public void WaitForExit()
    {
        lock (_gate)
        {
            while (_drain is not null)
                Monitor.Wait(_gate);
        }
    }

    /// <summary>Runs for as long as the guest does.</summary>
    public void Run()
    {
        int failures = 0;
        while (true)
        {
            (AgentEnd? exit, TimeSpan ran) = RunOnce();
            failures = exit is { ExitCode: not 0 } && ran < Stable ? failures + 1 : 0;
            log(exit?.Reason ?? "The worker was stopped.");
            if (exit is null)
                continue;
            // Many workers exit with 0 after a number of jobs, to free memory.
            if (exit.ExitCode != 0)
                crashed(exit);
            lock (_gate)
                Monitor.Wait(_gate, Restarts.After(Math.Max(1, failures)));
        }
    }

    private (AgentEnd? Exit, TimeSpan Ran) RunOnce()
    {
        ChildProcess process;
        lock (_gate)
        {
            while (!_isWanted)
                Monitor.Wait(_gate);
            try
            {
                process = _process = start();
            }
            catch (Win32Exception error)
            {
                return (new AgentEnd($"The worker did not start: {error.Message}", 127), TimeSpan.Zero);
            }
        }
        long began = Stopwatch.GetTimestamp();
        int status = process.Wait();
        TimeSpan? left;
        lock (_gate)
            left = _drain is { } drain ? drain.Timeout - Stopwatch.GetElapsedTime(drain.Since) : null;
        // A shell script dies of the signal without passing it on.
        process.Tree.End(left ?? TimeSpan.Zero);
        lock (_gate)
        {
            (_process, _drain) = (null, null);
            Monitor.PulseAll(_gate);
        }
        return (left is null ? new($"The worker exited with status {status}.", status) : null, Stopwatch.GetElapsedTime(began));
    }

    private void Set(long number, bool isWanted, TimeSpan timeout)
    {
        lock (_gate)
        {
            if (number < _latest)
                return;
            (_latest, _isWanted) = (number, isWanted);
            Monitor.PulseAll(_gate);
            // A second signal, or one to its children, makes most workers abandon their job.
            if (isWanted || _drain is not null || _process is not { } process)
                return;
            _drain = (Stopwatch.GetTimestamp(), timeout);
            ProcessCalls.Kill(process.Id, (spec.IsWorkerOnly ? spec.StopSignal : null) ?? LinuxSignal.Terminate);
            AgentThread.Start("drain", () => KillAfter(process, timeout));
        }
    }

    private void KillAfter(ChildProcess process, TimeSpan timeout)
    {
        if (process.ExitsWithin(timeout))
            return;
        log("The worker is killed: it did not exit in time. Raise New-AppRelease -StopTimeoutSec.");
        process.Tree.Kill();
    }
}
