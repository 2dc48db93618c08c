using System.Globalization;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Formatting.Compact;
using VersionManager.Contracts;

namespace VersionManager.ProxyService.Logs;

/// <summary>Writes one JSON object per line. Unlike Serilog alone, it escapes C1 and bidirectional controls too.</summary>
internal sealed class JsonLineFormatter : ITextFormatter
{
    private readonly CompactJsonFormatter _json = new();

    /// <inheritdoc/>
    public void Format(LogEvent logEvent, TextWriter output)
    {
        using var line = new StringWriter(CultureInfo.InvariantCulture);
        _json.Format(logEvent, line);
        output.Write(TerminalText.Escape(line.ToString()));
    }
}
