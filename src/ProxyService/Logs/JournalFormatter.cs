using System.Globalization;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Formatting.Display;
using VersionManager.Contracts;

namespace VersionManager.ProxyService.Logs;

/// <summary>
/// Writes log events for the journal of systemd: each line is a message as people read it, after its priority. The journal adds
/// the time itself.
/// </summary>
internal sealed class JournalFormatter : ITextFormatter
{
    private readonly MessageTemplateTextFormatter _text = new("{Message:lj}{NewLine}{Exception}", CultureInfo.InvariantCulture);

    /// <summary>Whether standard output is the journal's, and no file or pipe that somebody put in its place.</summary>
    public static bool IsStandardOutput() =>
        // The device and the inode of the journal's socket; see systemd.exec(5).
        Environment.GetEnvironmentVariable("JOURNAL_STREAM")
            is { } stream
        && File.ResolveLinkTarget("/proc/self/fd/1", returnFinalTarget: false)?.Name == $"socket:[{stream.Split(':')[^1]}]";

    /// <inheritdoc/>
    public void Format(LogEvent logEvent, TextWriter output)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        _text.Format(logEvent, text);
        // The journal takes every line for a message of its own.
        foreach (string line in TerminalText.Escape(text.ToString()).Split('\n', StringSplitOptions.RemoveEmptyEntries))
            output.Write($"<{Priority(logEvent.Level)}>{line}\n");
    }

    // Those of syslog; see sd-daemon(3).
    private static int Priority(LogEventLevel level) =>
        level switch
        {
            LogEventLevel.Fatal => 2,
            LogEventLevel.Error => 3,
            LogEventLevel.Warning => 4,
            LogEventLevel.Information => 6,
            _ => 7,
        };
}
