using System.CommandLine;
using VersionManager.Bench.Peers;
using VersionManager.Bench.Web;

namespace VersionManager.Bench.Mirroring;

/// <summary><c>vmbench mirror</c>: what a shadow costs the clients (docs/internals/benchmarks.md).</summary>
internal static class MirrorCommand
{
    private static readonly Option<int> s_repetitions = WebCommand.Positive(
        "--repetitions",
        5,
        "The number of runs behind each median."
    );
    private static readonly Option<int> s_milliseconds = WebCommand.Positive("--milliseconds", 3000, "The length of each run.");
    private static readonly Option<int> s_rate = WebCommand.Positive("--rate", 1000, "The requests per second.");

    public static Command Create(Option<string> daemon, Option<string> results)
    {
        var command = new Command("mirror", "Measures the gateway with and without a shadow, and nginx's mirror directive.")
        {
            daemon,
            results,
            s_repetitions,
            s_milliseconds,
            s_rate,
        };
        command.SetAction(
            async (arguments, cancel) =>
            {
                try
                {
                    await RunAsync(arguments, arguments.GetRequiredValue(daemon), arguments.GetRequiredValue(results), cancel);
                    return 0;
                }
                catch (Exception error) when (error is InvalidOperationException or TimeoutException or HttpRequestException)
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
        await using var targets = new MirrorTargets(await lab.AddHostAsync("node"), daemon);
        var run = new MirrorRun(targets, await lab.AddHostAsync("client"), arguments.GetValue(s_rate));
        WebCommand.Write(
            results,
            "mirror",
            await run.RunAsync(arguments.GetValue(s_repetitions), arguments.GetValue(s_milliseconds), cancel)
        );
    }
}
