using System.Text;
using VersionManager.Contracts.Health;
using VersionManager.ProxyService.Health;

namespace VersionManager.ProxyService.Metrics;

/// <summary>All metrics, as the control API and the metrics listener serve them.</summary>
internal sealed class MetricsPage(
    NodeMetrics node,
    RolloutMetrics rollouts,
    VotingMetrics voting,
    HealthReport report,
    HealthTable table
)
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    public async Task<byte[]> RenderAsync(CancellationToken cancellation)
    {
        IReadOnlyList<AppHealthInfo> health = await report.ReadAsync(application: null, history: false, cancellation);
        (AppHealthInfo, Reading)[] versions =
        [
            .. health.Select(info => (info, table.Find(new(info.Application, info.Version))?.History.Latest ?? Reading.Zero)),
        ];
        var text = new PrometheusText();
        rollouts.Write(text);
        HealthMetrics.Write(text, versions);
        await voting.WriteAsync(text, cancellation);

        using var page = new MemoryStream();
        page.Write(Encoding.UTF8.GetBytes(node.Write() + text));
        await DurationMetrics.WriteAsync(page, versions, cancellation);
        return page.ToArray();
    }
}
