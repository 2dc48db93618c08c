using System.Collections.Immutable;
using System.ComponentModel;
using System.Diagnostics;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Os;

/// <summary>A command of one of a server's own programs. No shell sees its arguments.</summary>
/// <param name="Program">The program's path.</param>
/// <param name="Arguments">Visible to every user of the host, so never secret.</param>
/// <param name="Variables">The whole environment.</param>
/// <param name="Explain">Picks the cause of a failure from the program's messages.</param>
public sealed record Tool(
    string Program,
    ImmutableList<string> Arguments,
    ImmutableDictionary<string, string> Variables,
    Func<IReadOnlyList<string>, string?> Explain
)
{
    public string? Folder { get; init; }

    public Tool With(params IEnumerable<string> arguments) => this with { Arguments = Arguments.AddRange(arguments) };

    public Tool WithVariable(string name, string value) => this with { Variables = Variables.SetItem(name, value) };

    /// <summary>Runs it with raw text as input, and returns its raw output.</summary>
    /// <exception cref="HookException">It failed, or was killed after the timeout.</exception>
    public string Run(string input = "", TimeSpan? timeout = null)
    {
        using RunningTool running = Start();
        using var late = new CancellationTokenSource(timeout ?? Timeout.InfiniteTimeSpan);
        using CancellationTokenRegistration kill = late.Token.Register(running.Kill);
        string output = "";
        if (input.Length == 0)
            running.CloseInput();
        Concurrently.Run([
            () => output = running.Output.ReadToEnd(),
            .. input.Length == 0 ? [] : new Action[] { () => running.Write(input, isLast: true) },
        ]);
        if (late.IsCancellationRequested)
            throw new HookException($"{Path.GetFileName(Program)} did not finish in {timeout?.TotalSeconds:0} s.");
        running.Wait();
        return output;
    }

    /// <summary>
    /// Starts it with pipes. The callback gets each line of standard error, and returns whether it has used it.
    /// </summary>
    public RunningTool Start(Func<string, bool>? onMessage = null) => new(this, Spawn(hasPipes: true), onMessage);

    public Process Spawn(bool hasPipes)
    {
        var start = new ProcessStartInfo(Program, Arguments)
        {
            WorkingDirectory = Folder ?? "",
            RedirectStandardInput = hasPipes,
            RedirectStandardOutput = hasPipes,
            RedirectStandardError = hasPipes,
        };
        start.Environment.Clear();
        foreach ((string name, string value) in Variables)
            start.Environment[name] = value;
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception error)
        {
            throw new HookException($"Cannot run {Program}: {new Win32Exception(error.NativeErrorCode).Message}.");
        }
    }
}
