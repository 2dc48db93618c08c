using System.CommandLine;
using System.Net;
using System.Text.Json;
using VersionManager.Bench;
using VersionManager.Bench.Load;
using VersionManager.Bench.Mirroring;
using VersionManager.Bench.Peers;
using VersionManager.Bench.Report;
using VersionManager.Bench.Web;

Option<IPEndPoint> to = new("--to") { Required = true, CustomParser = result => IPEndPoint.Parse(result.Tokens[0].Value) };
Option<int> milliseconds = new("--milliseconds") { DefaultValueFactory = _ => 1000 };
Option<int> size = new("--size") { DefaultValueFactory = _ => 1 };
Option<int> flows = new("--flows") { DefaultValueFactory = _ => 1 };
Option<int> rate = new("--rate") { DefaultValueFactory = _ => 1000 };
Argument<string> kind = new("kind");
Command load = new("load", "Runs one load and prints what it measured as JSON.") { kind, to, milliseconds, size, flows, rate };
load.SetAction(arguments =>
{
    IPEndPoint server = arguments.GetValue(to)!;
    TimeSpan duration = TimeSpan.FromMilliseconds(arguments.GetValue(milliseconds));
    int bytes = arguments.GetValue(size),
        count = arguments.GetValue(flows);
    LoadResult result = arguments.GetValue(kind) switch
    {
        "tcp-rr" => StreamLoads.RoundTrips(server, bytes, duration),
        "tcp-connect" => StreamLoads.Connections(server, duration),
        "tcp-bulk" => StreamLoads.Bulk(server, count, duration),
        "tcp-flows" => StreamLoads.ManyFlows(server, count, duration),
        "tcp-idle" => StreamLoads.Idle(server, count),
        "udp-rr" => DatagramLoads.RoundTrips(server, bytes, duration),
        "udp-oneway" => DatagramLoads.OneWay(server, bytes, duration),
        "http-get" => PacedHttpLoad.Run(server, "GET", arguments.GetValue(rate), duration),
        "http-post" => PacedHttpLoad.Run(server, "POST", arguments.GetValue(rate), duration),
        string other => throw new ArgumentException($"There is no load '{other}'."),
        null => throw new ArgumentException("Which load?"),
    };
    Console.WriteLine(JsonSerializer.Serialize(result, LoadJson.Default.LoadResult));
});

Command serve = new("serve", $"Serves echo on port {Ports.Echo} and a sink on port {Ports.Sink}, TCP and UDP.");
serve.SetAction(_ =>
{
    Start(IPAddress.IPv6Any, Ports.Echo, ServerKind.Echo);
    Start(IPAddress.IPv6Any, Ports.Sink, ServerKind.Sink);
    Start(IPAddress.Any, Ports.Echo, ServerKind.Echo);
    EchoServer.Run(new IPEndPoint(IPAddress.Any, Ports.Sink), ServerKind.Sink);

    static void Start(IPAddress at, int port, ServerKind kind) =>
        new Thread(() => EchoServer.Run(new IPEndPoint(at, port), kind)) { IsBackground = true }.Start();
});

Command spin = new("spin", "Keeps a CPU from halting.");
spin.SetAction(_ => Spinner.Run());

Argument<FileInfo> charts = new("charts") { Description = "A JSON file with an array of charts." };
Command draw = new("draw", "Draws charts with lines as SVG files, beside the file that describes them.") { charts };
draw.SetAction(arguments =>
{
    FileInfo file = arguments.GetValue(charts)!;
    foreach (LineChart chart in JsonSerializer.Deserialize(File.ReadAllText(file.FullName), ChartJson.Default.LineChartArray)!)
        File.WriteAllText(Path.Combine(file.DirectoryName!, $"{chart.Name}.svg"), ChartWriter.Write(chart));
});

Option<string> daemon = new("--daemon") { Description = "The vmproxy file.", Required = true };
Option<string> results = new("--results") { Description = "The folder for the table, the JSON and the chart.", Required = true };
Option<int> repetitions = new("--repetitions") { DefaultValueFactory = _ => 5 };
Option<string> only = new("--only") { Description = "Measures only rows whose name contains this." };
Option<string> peersOption = new("--peers")
{
    Description = "Measures direct and only peers whose name contains one of these words, separated by commas.",
};
RootCommand root = new("Measures vmproxy against a direct connection, the kernel's NAT and HAProxy, in one interleaved run.")
{
    load,
    draw,
    serve,
    spin,
    WebCommand.Create(daemon, results),
    MirrorCommand.Create(daemon, results),
    daemon,
    results,
    repetitions,
    milliseconds,
    only,
    peersOption,
};
root.SetAction(
    async (arguments, cancel) =>
    {
        IReadOnlyList<Row> rows =
        [
            .. Rows.All.Where(row => row.Name.Contains(arguments.GetValue(only) ?? "", StringComparison.OrdinalIgnoreCase)),
        ];
        string[] names = arguments.GetValue(peersOption)?.Split(',') ?? [""];
        string vmproxy = arguments.GetValue(daemon)!;
        DirectPeer direct = new();
        IPeer[] others =
        [
            new KernelNatPeer(),
            new HaProxyPeer(splice: false),
            new HaProxyPeer(splice: true),
            new VmProxyPeer(vmproxy, offload: false),
            new VmProxyPeer(vmproxy, offload: true, flowCache: false),
            new VmProxyPeer(vmproxy, offload: true),
            new DirectPeer(ip6: true),
            new VmProxyPeer(vmproxy, offload: true, ip6: true, flowCache: false),
            new VmProxyPeer(vmproxy, offload: true, ip6: true),
            new DirectPeer(new Tunnel()),
            new VmProxyPeer(vmproxy, offload: true, new Tunnel()),
        ];
        IReadOnlyList<IPeer> peers =
        [
            direct,
            .. others.Where(peer => names.Any(name => peer.Name.Contains(name, StringComparison.OrdinalIgnoreCase))),
        ];
        int times = arguments.GetValue(repetitions);
        BenchRun run = new(peers, times, TimeSpan.FromMilliseconds(arguments.GetValue(milliseconds)));
        try
        {
            await MeasureAsync(run, peers, rows, cancel);
        }
        catch (Exception error) when (error is InvalidOperationException or TimeoutException)
        {
            Console.Error.WriteLine(error.Message);
            return 1;
        }
        BenchReport report = BenchReport.From(run, rows, peers, times);
        string folder = Directory.CreateDirectory(arguments.GetValue(results)!).FullName,
            table = TableWriter.Write(report);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "bench.md"),
            $"{table}\n![Ratios to {peers[0].Name}](bench.svg)\n",
            cancel
        );
        await File.WriteAllTextAsync(
            Path.Combine(folder, "bench.json"),
            JsonSerializer.Serialize(report, ReportJson.Default.BenchReport),
            cancel
        );
        await File.WriteAllTextAsync(Path.Combine(folder, "bench.svg"), ChartWriter.Write(report), cancel);
        Console.WriteLine(table);
        foreach (string failure in run.Failures)
            Console.Error.WriteLine(failure);
        return run.Failures.Count == 0 ? 0 : 1;
    }
);

// After Ctrl-C or SIGTERM, the lab is taken down before the program ends.
return await root.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromMinutes(1) });

static async Task MeasureAsync(BenchRun run, IReadOnlyList<IPeer> peers, IReadOnlyList<Row> rows, CancellationToken cancel)
{
    await using Spinners spinners = new();
    await using Lab lab = new();
    try
    {
        await lab.StartAsync();
        await spinners.StartAsync();
        foreach (IPeer peer in peers)
            await peer.StartAsync(lab);
        await run.RunAsync(rows, Console.Error.WriteLine, cancel);
    }
    finally
    {
        foreach (IPeer peer in peers)
            await peer.DisposeAsync();
    }
}
