using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>The imported applications whose unit was stopped. Their guests do not start until it starts, or the host
/// reboots.</summary>
/// <remarks>Each has a file in the run folder, which outlives the daemon: an operator may be restoring the data.</remarks>
internal sealed class StoppedServices(string runFolder)
{
    public const string Reason = "its unit was stopped with systemctl.";

    private readonly string _folder = Path.Combine(runFolder, "stopped");
    private TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IEnumerable<string> Warnings =>
        Directory.Exists(_folder) ? Directory.GetFiles(_folder).Select(file => Describe(Path.GetFileName(file))) : [];

    public bool Contains(string application) => File.Exists(FileOf(application));

    public void Add(string application)
    {
        Directory.CreateDirectory(_folder);
        File.WriteAllText(FileOf(application), Reason);
    }

    public void Remove(string application)
    {
        if (Contains(application))
            File.Delete(FileOf(application));
        Interlocked.Exchange(ref _started, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <exception cref="RefusalException">The application's unit is stopped.</exception>
    public void RequireStarted(string application)
    {
        if (Contains(application))
            throw new RefusalException(ProblemCode.VersionInUse, Describe(application));
    }

    public async Task WaitForStartAsync(string application, CancellationToken cancellation)
    {
        for (Task started = _started.Task; Contains(application); started = _started.Task)
            await started.WaitAsync(cancellation);
    }

    private string FileOf(string application) => Path.Combine(_folder, application);

    private static string Describe(string application) =>
        $"'{application}' is down, because {Reason} Start that unit again with systemctl.";
}
