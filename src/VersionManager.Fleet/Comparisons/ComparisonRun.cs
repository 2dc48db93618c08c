using System.Diagnostics;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Shadows;

namespace VersionManager.Fleet.Comparisons;

/// <summary>Restarts the gateways' counts, and follows them until there is a verdict.</summary>
/// <param name="members">The nodes, each with a running shadow or a failure.</param>
/// <param name="options">The duration, sample and rules.</param>
internal sealed class ComparisonRun(IReadOnlyList<ShadowMember> members, ComparisonOptions options)
{
    private const double NodesPerSecond = 100;

    // Longer than a gateway waits for a shadow's response.
    private static readonly TimeSpan SettlingTimeout = TimeSpan.FromSeconds(12);

    /// <summary>Gets the status, and the progress from 0 to 1.</summary>
    public Action<string, double> Progress { get; init; } = (_, _) => { };

    public async Task<ComparisonSummary> RunAsync(CancellationToken cancellation)
    {
        NodeComparison[] nodes = await Task.WhenAll(members.Select(member => StartAsync(member, cancellation)))
            .ConfigureAwait(false);
        var elapsed = Stopwatch.StartNew();
        Stopwatch? settling = null;
        HashSet<string> settled = [];
        while (true)
        {
            var judge = new ComparisonJudge(nodes, options);
            double seconds = elapsed.Elapsed.TotalSeconds;
            bool isOver = seconds >= options.Seconds + (judge.NeedsSample ? options.TimeoutSeconds : 0);
            // A request of the sample that hangs in the shadow must not go unnoticed.
            if (isOver)
            {
                settling ??= Stopwatch.StartNew();
                settled.UnionWith(
                    nodes.Where(node => node is not { Failure: null, Info.Pending: > 0 }).Select(node => node.Node)
                );
            }
            if (
                settled.Count == nodes.Length
                || settling?.Elapsed > SettlingTimeout
                || nodes.All(node => node.Failure is not null)
            )
                return judge.Summarize(TimeSpan.FromMilliseconds(elapsed.ElapsedMilliseconds));
            Progress(
                $"Compared {judge.Compared} of at least {options.MinimumSample} requests; {judge.Differing} differ.",
                Math.Min((double)judge.Compared / options.MinimumSample, seconds / Math.Max(options.Seconds, 0.001))
            );
            await Task.Delay(TimeSpan.FromSeconds(Math.Max(0.25, members.Count / NodesPerSecond)), cancellation)
                .ConfigureAwait(false);
            nodes = await Task.WhenAll(members.Zip(nodes, (member, node) => ReadAsync(member, node, null, cancellation)))
                .ConfigureAwait(false);
        }
    }

    private Task<NodeComparison> StartAsync(ShadowMember member, CancellationToken cancellation) =>
        ReadAsync(
            member,
            new NodeComparison(member.Name) { Failure = member.Failure?.Message, ReadsOnly = member.Info?.ReadsOnly == true },
            new ComparisonRules(options.Ignore),
            cancellation
        );

    private static async Task<NodeComparison> ReadAsync(
        ShadowMember member,
        NodeComparison node,
        ComparisonRules? start,
        CancellationToken cancellation
    )
    {
        if (node.Failure is not null || member.Info is not { } shadow)
            return node;
        try
        {
            return await member.AskAsync(AskAsync, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is NodeException or ProblemException)
        {
            return node with { Failure = error.Message };
        }

        async Task<NodeComparison> AskAsync(NodeClient client, CancellationToken token)
        {
            NodeComparison next;
            try
            {
                if (start is not null)
                    await client.StartComparisonAsync(shadow.Application, start, token).ConfigureAwait(false);
                next = Take(node, shadow, await client.GetComparisonAsync(shadow.Application, token).ConfigureAwait(false));
            }
            catch (ProblemException error)
            {
                next = node with { Failure = error.Message };
            }
            // Asked last, so that counts never outlive their shadow. Its fate also explains an error best.
            ShadowInfo? now = await client.FindShadowAsync(shadow.Application, token).ConfigureAwait(false);
            if (now is { State: ShadowState.Running } && now.Id == shadow.Id)
                return next;
            if (now is not { Failure: not null } || now.Id != shadow.Id)
                return next with { Failure = $"{node.Node}: the shadow was removed or replaced." };
            member.Info = now;
            return next with { Failure = $"{node.Node}: the shadow failed. {now.Reason}" };
        }
    }

    // Counts that somebody else started may follow other ignore rules.
    private static NodeComparison Take(NodeComparison node, ShadowInfo shadow, ComparisonInfo latest) =>
        latest.ShadowId == shadow.Id && latest.Since == (node.Info ?? latest).Since
            ? node.With(latest)
            : node with
            {
                Failure = $"{node.Node}: the counts were reset, by another comparison or by a restart of the gateway.",
            };
}
