using System.Diagnostics;
using VersionManager.Bench.Peers;

namespace VersionManager.Bench;

/// <summary>An idle-priority process on each CPU. The time to wake a halted virtual CPU would dominate the results.</summary>
internal sealed class Spinners : IAsyncDisposable
{
    private readonly IdleGroup _idle = new();
    private readonly List<Process> _processes = [];

    public async Task StartAsync()
    {
        foreach (int cpu in Enumerable.Range(0, Environment.ProcessorCount))
        {
            _processes.Add(await Subprocess.StartReadyAsync(["taskset", "-c", $"{cpu}", Environment.ProcessPath!, "spin"]));
            _idle.Add(_processes[^1]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process spinner in _processes)
            await Subprocess.EndAsync(spinner);
        _idle.Dispose();
    }
}
