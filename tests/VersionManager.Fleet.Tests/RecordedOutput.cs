using System.Collections.Concurrent;

namespace VersionManager.Fleet.Tests;

/// <summary>Keeps what a workflow tells the operator.</summary>
internal class RecordedOutput : IWorkOutput
{
    public ConcurrentQueue<object> Objects { get; } = [];
    public ConcurrentQueue<Exception> Errors { get; } = [];
    public ConcurrentQueue<string> Warnings { get; } = [];
    public ConcurrentQueue<string> Lines { get; } = [];
    public ConcurrentQueue<string> Statuses { get; } = [];

    public void Write(object item) => Objects.Enqueue(item);

    public void WriteError(Exception error, object? target) => Errors.Enqueue(error);

    public void WriteWarning(string text) => Warnings.Enqueue(text);

    public void WriteHost(string text) => Lines.Enqueue(text);

    public void WriteVerbose(string text) { }

    // PowerShell rejects an empty status.
    public void Progress(string item, string status, double? fraction = null)
    {
        Assert.NotEmpty(status);
        Statuses.Enqueue(status);
    }

    public void Done(string item) { }
}
