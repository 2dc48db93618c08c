using System.CommandLine;
using VersionManager.Contracts;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Tools;

namespace VersionManager.ProxyService.Cli;

/// <summary>Reports expected failures in one line.</summary>
internal static class Guard
{
    /// <summary>Sets the action of a command, guarded like <see cref="RunAsync"/>.</summary>
    public static Command Running(this Command command, Func<ParseResult, CancellationToken, Task<int>> action)
    {
        command.SetAction((parsed, cancellation) => RunAsync(() => action(parsed, cancellation)));
        return command;
    }

    /// <summary>Runs a command; returns its exit status, or 1 when it failed.</summary>
    public static async Task<int> RunAsync(Func<Task<int>> command)
    {
        try
        {
            return await command();
        }
        catch (Exception e)
            when (e
                    is CommandLineException
                        or RefusalException
                        or GuestException
                        or ToolMissingException
                        or ToolException
                        or InvalidDataException
                        or InvalidOperationException
                        or IOException
                        or UnauthorizedAccessException
            )
        {
            await Console.Error.WriteLineAsync("vmproxy: " + TerminalText.Escape(e.Message));
            return 1;
        }
        catch (OperationCanceledException)
        {
            return 130;
        }
    }
}
