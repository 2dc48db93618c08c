using System.Text;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.Guests.Protocol;

namespace VersionManager.ProxyService.Settings;

/// <summary>One run of a guest command, with secrets removed from its progress, streamed output and result.</summary>
/// <param name="command">The command.</param>
/// <param name="redactor">Returns the application's current redactor.</param>
internal sealed class RedactedCommand(GuestCommand command, Func<Redactor> redactor)
{
    private readonly StreamRedactor _output = new(redactor);
    private readonly StreamRedactor _error = new(redactor);

    /// <summary>Runs the command by <paramref name="run"/>.</summary>
    public async Task<CommandResult> RunAsync(Func<GuestCommand, Task<CommandResult>> run)
    {
        CommandResult result = await run(command with { Progress = Report, Output = part => PassAsync(part, isFinal: false) });
        await PassAsync(new GuestCommandOutput { Output = "", Error = "" }, isFinal: true);
        bool isTruncated = result.Output.Length >= CommandOutput.Limit;
        return result with { Output = isTruncated ? redactor().RedactTail(result.Output) : redactor().Redact(result.Output) };
    }

    private void Report(CommandProgress progress) =>
        command.Progress?.Invoke(progress with { Message = redactor().Redact(progress.Message) });

    private async Task PassAsync(GuestCommandOutput part, bool isFinal)
    {
        string? output = Redact(part.Output, isFinal, _output);
        string? error = Redact(part.Error, isFinal, _error);
        if (command.Output is { } pass && (output ?? error) is not null)
            await pass(part with { Output = output, Error = error });
    }

    private static string? Redact(string? text, bool isFinal, StreamRedactor stream)
    {
        // The two streams arrive concurrently, so a part of one must not touch the other's state.
        if (text is null)
            return null;
        byte[] redacted = stream.Redact(Encoding.UTF8.GetBytes(text), isFinal);
        return redacted.Length == 0 ? null : Encoding.UTF8.GetString(redacted);
    }
}
