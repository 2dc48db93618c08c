using System.Globalization;
using ChartForgeX;
using ChartForgeX.Core;
using ChartForgeX.Primitives;

namespace VersionManager.Bench.Report;

/// <summary>Draws charts as SVG.</summary>
internal static class ChartWriter
{
    private const int Width = 900,
        Height = 420,
        Bar = 14;
    private const double Greatest = 3;

    // The library's own palette has six colours, and the report has more peers.
    private static readonly ChartColor[] Colours =
    [
        ChartColor.FromRgb(128, 128, 128),
        ChartColor.FromRgb(255, 187, 120),
        ChartColor.FromRgb(255, 127, 14),
        ChartColor.FromRgb(214, 39, 40),
        ChartColor.FromRgb(174, 199, 232),
        ChartColor.FromRgb(31, 119, 180),
        ChartColor.FromRgb(40, 40, 40),
        ChartColor.FromRgb(152, 223, 138),
        ChartColor.FromRgb(44, 160, 44),
        ChartColor.FromRgb(197, 176, 213),
        ChartColor.FromRgb(148, 103, 189),
    ];

    /// <summary>Draws a line for each series of figures, or points with their intervals.</summary>
    public static string Write(LineChart chart)
    {
        Chart drawn = Chart.Create().WithTitle(chart.Title).WithSize(Width, Height).WithXAxis(chart.Across).WithYAxis(chart.Up);
        foreach (ChartLine line in chart.Lines)
            if (line.Points[0].Count == 2)
                drawn.AddLine(line.Name, line.Points.Select(point => new ChartPoint(point[0], point[1])));
            else
                drawn.AddErrorBar(
                    line.Name,
                    line.Points.Select(point => new ChartErrorBar(
                        point[0],
                        point[1],
                        yBounds: new ChartErrorBounds(point[1] - point[2], point[1] + point[2])
                    ))
                );
        return drawn.WithXAxisBounds(0, 1.02 * chart.Lines.SelectMany(line => line.Points).Max(point => point[0])).ToSvg();
    }

    /// <summary>Draws a group of bars for each row of a report: the ratios to the first peer, on a scale of powers of
    /// two.</summary>
    public static string Write(BenchReport report)
    {
        ReportRow[] rows = [.. report.Rows.Where(row => row.Cells.Any(cell => cell.Ratio is not null))];
        string[] peers = [.. report.Rows.SelectMany(row => row.Cells).Select(cell => cell.Peer).Distinct()];
        Chart drawn = Chart
            .Create()
            .WithTitle($"Ratio to {peers[0]}")
            .WithSize(Width, 120 + (rows.Length * peers.Length * Bar))
            .WithXLabels([.. rows.Select(row => $"{row.Name} ({(row.LowerIsBetter ? "less" : "more")} is better)")])
            .WithValueFormatter(power => Math.Pow(2, power).ToString("0.###", CultureInfo.InvariantCulture));
        foreach ((int index, string peer) in peers[1..].Index())
        {
            IEnumerable<double> powers = rows.Select(row => row.Cells.FirstOrDefault(cell => cell.Peer == peer)?.Ratio ?? 1)
                .Select(ratio => Math.Clamp(Math.Log2(ratio), -Greatest, Greatest));
            drawn.AddHorizontalBar(peer, ChartPoints.FromValues([.. powers]), Colours[index % Colours.Length]);
        }
        return drawn.ToSvg();
    }
}
