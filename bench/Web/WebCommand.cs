using System.CommandLine;
using System.Text.Json;
using VersionManager.Bench.Peers;
using VersionManager.Bench.Report;

namespace VersionManager.Bench.Web;

/// <summary><c>vmbench web</c>: the speed that HTTP clients get (docs/internals/benchmarks.md).</summary>
internal static class WebCommand
{
    private const string Gateway = "gateway",
        ManagedPort = "managed-port";

    private static readonly Option<int> s_repetitions = Positive("--repetitions", 3, "The number of runs behind each median.");
    private static readonly Option<int> s_seconds = Positive("--seconds", 3, "The length of each run.");
    private static readonly Option<string> s_only = new Option<string>("--only")
    {
        Description = "Measures only this table.",
    }.AcceptOnlyFromAmong(Gateway, ManagedPort);

    private static readonly Option<FileInfo> s_beside = new Option<FileInfo>("--beside")
    {
        Description = "Compares the gateway only with that of another build: its vmproxy, with vmgateway in the same folder.",
    }.AcceptExistingOnly();

    public static Command Create(Option<string> daemon, Option<string> results)
    {
        var command = new Command("web", "Measures the gateway and a managed port with wrk and nginx.")
        {
            daemon,
            results,
            s_repetitions,
            s_seconds,
            s_only,
            s_beside,
        };
        command.SetAction(
            async (arguments, cancel) =>
            {
                try
                {
                    await RunAsync(arguments, arguments.GetRequiredValue(daemon), arguments.GetRequiredValue(results), cancel);
                    return 0;
                }
                catch (Exception error) when (error is InvalidOperationException or TimeoutException)
                {
                    Console.Error.WriteLine(error.Message);
                    return 1;
                }
            }
        );
        return command;
    }

    private static async Task RunAsync(ParseResult arguments, string daemon, string results, CancellationToken cancel)
    {
        Directory.CreateDirectory(results);
        await using var spinners = new Spinners();
        await using var lab = new Lab();
        await lab.StartAsync();
        await spinners.StartAsync();
        await using var targets = new WebTargets(lab, await lab.AddHostAsync("node"), daemon);
        var wrk = new Wrk(await lab.AddHostAsync("client"));
        var run = new WebRun(wrk, arguments.GetValue(s_repetitions), arguments.GetValue(s_seconds));
        if (arguments.GetValue(s_beside) is { } otherDaemon)
        {
            await using var other = new WebTargets(lab, await lab.AddHostAsync("other"), otherDaemon.FullName);
            WebTarget[] pair = [await other.StartGatewayAsync("other build"), await targets.StartGatewayAsync("this build")];
            Write(results, "gateway-builds", await run.CompareAsync(pair, ["GET", "POST"], cancel));
            return;
        }

        string? only = arguments.GetValue(s_only);
        if (only is null or Gateway)
            Write(results, Gateway, await run.CompareAsync(await targets.StartProxiesAsync(), ["GET", "POST"], cancel));
        if (only is null or ManagedPort)
            Write(results, ManagedPort, await run.CompareAsync(await targets.StartPortsAsync(), ["GET"], cancel));
    }

    public static void Write(string folder, string name, BenchReport report)
    {
        string table = TableWriter.Write(report);
        File.WriteAllText(Path.Combine(folder, name + ".md"), table);
        File.WriteAllText(Path.Combine(folder, name + ".json"), JsonSerializer.Serialize(report, ReportJson.Default.BenchReport));
        Console.WriteLine(table);
    }

    public static Option<int> Positive(string name, int fallback, string description)
    {
        var option = new Option<int>(name) { DefaultValueFactory = _ => fallback, Description = description };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out int value) && value < 1)
                result.AddError($"{name} must be at least 1.");
        });
        return option;
    }
}
