using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Bench.Peers;

namespace VersionManager.Bench.Web;

/// <summary>Runs <c>wrk -t1 -c32</c> on the client's host. A failed request throws.</summary>
internal sealed class Wrk(LabHost client)
{
    private static readonly string s_script = Path.Combine(AppContext.BaseDirectory, "Web", "request.lua");

    /// <summary>Fills the connection pools, and checks the status and body of every response.</summary>
    public Task WarmUpAsync(WebTarget target, string method) => RunAsync(target, seconds: 1, method, Nginx.Body);

    public async Task<WebSample> MeasureAsync(WebTarget target, string method, int seconds)
    {
        double before = target.Proxies.Sum(MachineCpu.SecondsOf);
        Task<WrkSummary> running = RunAsync(target, seconds, method);
        long peak = 0;
        do peak = Math.Max(peak, MachineCpu.ResidentBytes(target.Proxies));
        while (await Task.WhenAny(running, Task.Delay(TimeSpan.FromMilliseconds(250))) != running);
        WrkSummary summary = await running;
        return new WebSample(
            summary.Requests * 1e6 / summary.Microseconds,
            summary.P99Microseconds / 1e3,
            (target.Proxies.Sum(MachineCpu.SecondsOf) - before) * 1e6 / summary.Requests,
            peak / 1e6
        );
    }

    private async Task<WrkSummary> RunAsync(WebTarget target, int seconds, params string[] scriptArguments)
    {
        string[] wrk = ["wrk", "-t1", "-c32", $"-d{seconds}s", "-s", s_script, $"http://{target.Endpoint}/orders"];
        string output = await Subprocess.RunAsync([.. (target.Client ?? client).Enter, .. wrk, "--", .. scriptArguments]);
        return
            JsonSerializer.Deserialize(output.TrimEnd().Split('\n')[^1], WrkJson.Default.WrkSummary)
                is { Requests: > 0, Errors: 0 } summary
            ? summary
            : throw new InvalidOperationException($"Requests to '{target.Name}' failed:\n{output}");
    }
}

/// <summary>The result of one run. CPU time per request and peak resident memory are the proxy's.</summary>
internal sealed record WebSample(double RequestsPerSecond, double P99Milliseconds, double CpuMicroseconds, double Megabytes);

/// <summary>What request.lua prints.</summary>
internal sealed record WrkSummary(long Requests, long Microseconds, long P99Microseconds, long Errors);

[JsonSerializable(typeof(WrkSummary))]
internal sealed partial class WrkJson : JsonSerializerContext;
