using System.Diagnostics;

namespace VersionManager.Fleet.Publishing;

/// <summary>Shows a transfer that began when this was made: how much is over, and how fast it goes.</summary>
internal sealed class TransferProgress(IWorkOutput output, string item, string what)
{
    private const double Megabyte = 1e6;
    private readonly Stopwatch _time = Stopwatch.StartNew();

    public void Report(long sent, long total)
    {
        double pace = sent / Megabyte / Math.Max(0.001, _time.Elapsed.TotalSeconds);
        string status = $"{what}: {sent / Megabyte:0.0} of {total / Megabyte:0.0} MB, {pace:0.0} MB/s";
        output.Progress(item, status, total == 0 ? null : (double)sent / total);
    }
}
