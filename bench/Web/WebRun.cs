using VersionManager.Bench.Report;

namespace VersionManager.Bench.Web;

/// <summary>Compares targets in interleaved runs, so that the machine's drift affects all alike.</summary>
internal sealed class WebRun(Wrk wrk, int repetitions, int seconds)
{
    public async Task<BenchReport> CompareAsync(WebTarget[] targets, string[] methods, CancellationToken cancel)
    {
        List<ReportRow> rows = [];
        foreach (string method in methods)
        {
            Dictionary<WebTarget, List<WebSample>> samples = await MeasureAsync(targets, method, cancel);
            Add(method, "requests/s", sample => sample.RequestsPerSecond, lowerIsBetter: false);
            Add($"{method} p99", "ms", sample => sample.P99Milliseconds);
            if (targets[0].Proxies.Length > 0)
            {
                Add($"{method} proxy CPU", "µs/request", sample => sample.CpuMicroseconds);
                Add($"{method} proxy memory", "MB", sample => sample.Megabytes);
            }

            void Add(string name, string unit, Func<WebSample, double> figure, bool lowerIsBetter = true) =>
                rows.Add(
                    ReportRow.Of(
                        name,
                        unit,
                        lowerIsBetter,
                        [.. targets.Select(target => (target.Name, samples[target].Select(figure).Order().ToArray()))]
                    )
                );
        }
        return BenchReport.Of(repetitions, rows);
    }

    private async Task<Dictionary<WebTarget, List<WebSample>>> MeasureAsync(
        WebTarget[] targets,
        string method,
        CancellationToken cancel
    )
    {
        Dictionary<WebTarget, List<WebSample>> samples = targets.ToDictionary(target => target, _ => new List<WebSample>());
        for (int repetition = 1; repetition <= repetitions; repetition++)
        {
            foreach (WebTarget target in repetition % 2 == 1 ? targets : Enumerable.Reverse(targets))
            {
                cancel.ThrowIfCancellationRequested();
                Console.Error.WriteLine($"{method}, {repetition} of {repetitions}: {target.Name}");
                if (repetition == 1)
                    await wrk.WarmUpAsync(target, method);
                samples[target].Add(await wrk.MeasureAsync(target, method, seconds));
            }
        }
        return samples;
    }
}
