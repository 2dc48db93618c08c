using System.Text.Json;
using VersionManager.Bench.Load;
using VersionManager.Bench.Peers;
using VersionManager.Bench.Report;
using VersionManager.Bench.Web;
using VersionManager.Contracts;
using VersionManager.Contracts.Comparisons;

namespace VersionManager.Bench.Mirroring;

/// <summary>Measures proxies with and without a mirror in interleaved runs at one request rate.</summary>
internal sealed class MirrorRun(MirrorTargets proxies, LabHost client, int rate)
{
    private const int WarmUpMilliseconds = 250;
    private const double MinShare = 0.95;

    /// <exception cref="InvalidOperationException">A request failed, or the result would not measure mirroring.</exception>
    public async Task<BenchReport> RunAsync(int repetitions, int milliseconds, CancellationToken cancel)
    {
        WebTarget[] targets = await proxies.StartAsync();
        List<ReportRow> rows = [];
        foreach (string method in new[] { "GET", "POST" })
        {
            List<Sample>[] samples = [.. targets.Select(_ => new List<Sample>())];
            for (int repetition = 1; repetition <= repetitions; repetition++)
            {
                foreach ((int index, WebTarget target) in targets.Index())
                {
                    cancel.ThrowIfCancellationRequested();
                    Console.Error.WriteLine($"{method}, {repetition} of {repetitions}: {target.Name}");
                    await LoadAsync(target, method, WarmUpMilliseconds);
                    samples[index].Add(await MeasureAsync(target, method, milliseconds));
                }
            }
            Add("median", "µs", sample => sample.Load.P50);
            AddExtra("median added by the mirror", "%", (without, with) => 100 * ((with.Load.P50 / without.Load.P50) - 1));
            Add("p99", "µs", sample => sample.Load.P99);
            Add("proxy CPU", "µs/request", sample => sample.CpuSeconds * 1e6 / sample.Load.Count);
            Add("peak memory", "MB", sample => sample.PeakBytes / 1e6);
            AddExtra("memory added by the mirror", "MB", (without, with) => (with.PeakBytes - without.PeakBytes) / 1e6);

            void Add(string name, string unit, Func<Sample, double> figure) =>
                AddRow(name, unit, index => samples[index].Select(figure));

            // Each proxy with a mirror follows the same one without.
            void AddExtra(string name, string unit, Func<Sample, Sample, double> figure) =>
                AddRow(name, unit, index => index % 2 == 0 ? [] : samples[index - 1].Zip(samples[index], figure));

            void AddRow(string name, string unit, Func<int, IEnumerable<double>> figures) =>
                rows.Add(
                    ReportRow.Of(
                        $"{method} {name}",
                        unit,
                        lowerIsBetter: true,
                        [.. targets.Select((target, index) => (target.Name, figures(index).Order().ToArray()))]
                    )
                );
        }
        Check(await proxies.ComparisonAsync());
        return BenchReport.Of(repetitions, rows);
    }

    // A mirror that sheds its work would look fast.
    private static void Check(ComparisonInfo result)
    {
        Console.Error.WriteLine($"The gateway compared {result.Compared} requests, and skipped {result.Skipped}.");
        if (result is not { Compared: > 0, Skipped: 0, Differing: 0, OutOfSync: null })
            throw new InvalidOperationException(
                "Not all requests were mirrored and equal: "
                    + JsonSerializer.Serialize(result, ContractsJson.Default.ComparisonInfo)
            );
    }

    private async Task<Sample> MeasureAsync(WebTarget target, string method, int milliseconds)
    {
        await proxies.ComparisonAsync();
        double before = target.Proxies.Sum(MachineCpu.SecondsOf);
        LoadResult load = await LoadAsync(target, method, milliseconds);
        await proxies.ComparisonAsync();
        if (load.Rate < MinShare * rate)
            throw new InvalidOperationException($"'{target.Name}' is saturated at {load.Rate:0} requests/s. Lower --rate.");
        return new Sample(load, target.Proxies.Sum(MachineCpu.SecondsOf) - before, MachineCpu.PeakResidentBytes(target.Proxies));
    }

    private async Task<LoadResult> LoadAsync(WebTarget target, string method, int milliseconds)
    {
        string[] arguments =
            $"load http-{method.ToLowerInvariant()} --to {target.Endpoint} --rate {rate} --milliseconds {milliseconds}".Split(
                ' '
            );
        string output = await Subprocess.RunAsync([.. client.Enter, Environment.ProcessPath!, .. arguments]);
        return JsonSerializer.Deserialize(output, LoadJson.Default.LoadResult)!;
    }

    private sealed record Sample(LoadResult Load, double CpuSeconds, long PeakBytes);
}
