using System.Security.Cryptography;
using System.Text;

namespace VersionManager.Fleet.Reports;

/// <summary>Puts the sections on one page, whose content security policy allows nothing but its own style sheet.</summary>
internal static class ReportPage
{
    private static readonly IReportSection[] Sections =
    [
        new OutcomeSection(),
        new GapSection(),
        new ComparisonSection(),
        new TrafficSection(),
        new WaveSection(),
        new GateSection(),
        new TimelineSection(),
    ];

    public static string Render(RolloutHistory history) =>
        Render(
            $"Rollout of {history.Application} {history.Version}",
            $"{history.Period.Start.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC · {history.Last.Rollout}",
            $"{Sections.Select(section => Section(section.Title, section.Render(history)))}",
            history.Created
        );

    /// <summary>The page of a comparison that has just ended.</summary>
    public static string Render(AppComparison comparison, DateTimeOffset now) =>
        Render(
            $"Shadow of {comparison.Application} {comparison.Version}",
            $"{(now - comparison.Duration).UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC",
            Section(new ComparisonSection().Title, ComparisonSection.Render(comparison)),
            now
        );

    private static string Render(string title, Html subtitle, Html sections, DateTimeOffset created)
    {
        Html style = ReadStyle();
        string hash = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(style.ToString())));
        Html page = $"""
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8">
            <meta http-equiv="Content-Security-Policy"
             content="default-src 'none'; style-src 'sha256-{hash}'; base-uri 'none'; form-action 'none'">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>{title}</title>
            <style>{style}</style></head><body>
            <header><h1>{title}</h1>
            <p class="muted">{subtitle}</p></header>
            <main>{sections}</main>
            <footer class="muted">Exported by VersionManager on {created.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC.</footer>
            </body></html>

            """;
        return page.ToString();
    }

    private static Html Section(string title, Html? content) =>
        content is not null
            ? Html.Of($"""<section id="{title.ToLowerInvariant()}"><h2>{title}</h2>{content}</section>""")
            : Html.Empty;

    private static Html ReadStyle()
    {
        using var reader = new StreamReader(typeof(ReportPage).Assembly.GetManifestResourceStream("report.css")!);
        Html style = Html.Empty;
        // Browsers normalize line endings before they hash.
        style.AppendLiteral(reader.ReadToEnd().ReplaceLineEndings("\n"));
        return style;
    }
}
