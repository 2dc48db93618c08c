using System.Runtime.InteropServices;
using VersionManager.Kernel.Processes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Supervision;

namespace VersionManager.Recipes.Postgresql.Containers;

/// <summary>
/// pg_upgrade needs the programs of both versions, and no image has both. Stubs in the newer image run the older programs in a
/// container of their own image. Both containers have the volume at the same path, and the same account.
/// </summary>
internal static class OlderPrograms
{
    private const string Socket = $"{PrivateServer.Sockets}/programs.socket";

    private static readonly string[] Names = ["postgres", "pg_ctl", "pg_controldata", "pg_resetwal"];

    /// <summary>In the older image. It runs one program at a time, and interrupts it when its stub hangs up.</summary>
    public static void Serve(Hook hook, string bin)
    {
        ShareSockets(hook);
        var options = new Options(hook.With("POSTGRES_BIN", bin));
        ControlSocket.Serve(
            (command, caller, interrupted) =>
            {
                if (command.Split('\0') is not [string folder, string name, .. string[] arguments] || !Names.Contains(name))
                    throw new HookException("The older image does not run that program.");
                Tool program = options.Client(name, arguments) with { Folder = folder };
                foreach (string variable in ((string[])["PGOPTIONS", "PGPASSWORD"]).Where(each => caller[each] is not null))
                    program = program.WithVariable(variable, caller[variable]!);
                // The stub gets no log while the server runs.
                var failure = new TaskCompletionSource<string>();
                using RunningTool running = program.Start(PrivateServer.Watch(failure.SetResult));
                _ = failure.Task.ContinueWith(_ => running.Signal(Signals.Interrupt), TaskScheduler.Default);
                using CancellationTokenRegistration stop = interrupted.Register(() => running.Signal(Signals.Interrupt));
                caller.Print(RawText.Decode(running.Output.ReadToEnd()));
                running.Wait();
                if (failure.Task.IsCompleted)
                    throw new HookException(failure.Task.Result);
            },
            Socket
        );
    }

    /// <summary>In the newer image.</summary>
    /// <param name="hook">The agent's.</param>
    /// <param name="relay">The command that calls <see cref="Relay"/>.</param>
    public static void InstallStubs(Hook hook, string[] relay)
    {
        ShareSockets(hook);
        Directory.CreateDirectory(Options.OlderPrograms);
        foreach (string name in Names)
        {
            string stub = Path.Join(Options.OlderPrograms, name);
            File.WriteAllText(stub, $"#!/bin/sh\nexec {string.Join(' ', relay)} {name} \"$@\"\n");
            File.SetUnixFileMode(stub, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    public static void Relay(Hook hook, string[] command)
    {
        using var interrupted = new CancellationTokenSource();
        using var signal = PosixSignalRegistration.Create(PosixSignal.SIGINT, context =>
        {
            context.Cancel = true;
            interrupted.Cancel();
        });
        ControlSocket.TrySend(string.Join('\0', [Environment.CurrentDirectory, .. command]), hook, Socket, interrupted.Token);
    }

    // Servers on the copy run in either container, and the newer one connects to them.
    private static void ShareSockets(Hook hook)
    {
        Directory.CreateDirectory(Options.Sockets);
        string shared = Directory.CreateDirectory(Path.Join(hook.Require("VM_STATE"), "sockets")).FullName;
        Directory.CreateSymbolicLink(PrivateServer.Sockets, shared);
    }
}
