using System.Text;
using System.Text.Json;
using VersionManager.Guests.Model;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.FollowRecords;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Traffic;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Cutovers.Following;

/// <summary>Reads the report in the last line of a follow hook's output.</summary>
internal static class FollowOutput
{
    private const int LongestMessage = 500;

    /// <summary>The report. A failure or an unreadable line is not ready, with that line as the message.</summary>
    public static FollowRun Read(CommandResult result)
    {
        string? line = result
            .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .LastOrDefault();
        if (line is null || result.TimedOut)
            return Failure($"The follow hook gave no report: {HookOutput.LastLine(result, LongestMessage)}");
        if (!result.Succeeded || Parse(line) is not { LagBytes: null or >= 0 } report)
            return Failure(ErrorOutput.FindCause(result.Output) ?? line);
        string? message = report.Message is null ? null : Printable(report.Message);
        return new FollowRun(
            report with
            {
                Ready = report.Ready && !report.Stalled && !report.NeedsRebuild,
                Message = message,
                Warning = string.IsNullOrWhiteSpace(report.Warning) ? null : Printable(report.Warning),
            },
            IsReported: true
        );
    }

    public static FollowRun Failure(string reason) =>
        new(new FollowReport(Ready: false, Message: Printable(reason)), IsReported: false);

    private static FollowReport? Parse(string line)
    {
        try
        {
            return StoredJson.Read(Encoding.UTF8.GetBytes(line), FollowJson.Default.FollowReport);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string Printable(string text) =>
        PrintableText.Of(text.Length <= LongestMessage ? text : text[..LongestMessage] + "...");
}
