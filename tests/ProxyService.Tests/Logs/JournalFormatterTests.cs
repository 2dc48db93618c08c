using System.Globalization;
using Serilog;
using Serilog.Core;
using Serilog.Events;
using VersionManager.ProxyService.Logs;

namespace VersionManager.ProxyService.Tests.Logs;

public sealed class JournalFormatterTests
{
    [Theory]
    [InlineData(LogEventLevel.Debug, "<7>")]
    [InlineData(LogEventLevel.Information, "<6>")]
    [InlineData(LogEventLevel.Warning, "<4>")]
    [InlineData(LogEventLevel.Error, "<3>")]
    [InlineData(LogEventLevel.Fatal, "<2>")]
    public void Format_Event_IsItsPriorityAndText(LogEventLevel level, string priority) =>
        Assert.Equal($"{priority}cfs 2.0 runs on 10.0.0.1\n", Format(level, null));

    [Fact]
    public void Format_Exception_HasThePriorityOnEveryLine() =>
        Assert.Equal(
            "<3>cfs 2.0 runs on 10.0.0.1\n<3>System.IO.IOException: one\n<3>two\n",
            Format(LogEventLevel.Error, new IOException("one\ntwo"))
        );

    [Fact]
    public void Format_ControlCharacters_AreVisible() =>
        Assert.Contains(
            @"fatal\x0d\x1b[2K",
            Format(LogEventLevel.Error, new IOException("fatal\r\e[2K")),
            StringComparison.Ordinal
        );

    private static string Format(LogEventLevel level, Exception? exception)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using Logger log = new LoggerConfiguration().MinimumLevel.Verbose().WriteTo.Sink(new Written(output)).CreateLogger();
        log.Write(level, exception, "{Application} {Version} runs on {Address}", "cfs", new Version(2, 0), "10.0.0.1");
        return output.ToString();
    }

    private sealed class Written(StringWriter output) : ILogEventSink
    {
        public void Emit(LogEvent logEvent) => new JournalFormatter().Format(logEvent, output);
    }
}
