using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Tracing;
using VersionManager.DataPath;
using VersionManager.DataPath.Tracing;

namespace VersionManager.RouterHost;

/// <summary>The steps of a trace of version 1.0: "begin MARKER", "divert", "read" and "end".</summary>
internal static class TraceCommands
{
    private static GuestTrace? s_trace;
    private static IEnumerable<TraceGap> s_bypasses = [];

    public static async Task RunAsync(RelayTracer tracer, string[] words, Action<string> say)
    {
        if (words[0] == "begin")
            s_trace = tracer.Begin(new ReleaseKey("App", new Version(1, 0)), words[1]);
        GuestTrace trace = s_trace ?? throw new InvalidOperationException("There is no trace.");
        if (words[0] is "begin" or "divert")
        {
            s_bypasses = (await tracer.DivertAsync([trace], default))[trace];
        }
        else if (words[0] == "read")
        {
            VersionTrace read = tracer.Read(trace)!;
            var info = new TraceInfo(tracer.Addresses, [read with { Gaps = [.. read.Gaps, .. s_bypasses] }]);
            say("trace " + JsonSerializer.Serialize(info, ContractsJson.Default.TraceInfo));
        }
        else
        {
            tracer.End([trace]);
        }
    }
}
