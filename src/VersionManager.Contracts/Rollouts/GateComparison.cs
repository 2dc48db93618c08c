using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>The requests of the new version on all nodes, and those of the old version to compare them with.</summary>
internal sealed class GateComparison
{
    /// <summary>For this long, a first sample must be convincing. After that, the minimum sample is enough.</summary>
    public const double ScrutinySeconds = 10;

    // How long a step waits for rare routes, and for weak signs of a fault to grow or fade.
    private const double WaitSeconds = 20;
    private const int MinimumConcurrent = 30;
    private const int MinimumBaseline = 10;

    public GateComparison(GatePolicy policy, IReadOnlyCollection<RolloutSample> samples, bool isLocal)
    {
        (Policy, IsLocal) = (policy, isLocal);
        RolloutSample[] serving = [.. samples.Where(sample => sample.ExpectsRequests)];
        New = Merge(serving.Select(sample => sample.New));
        Serving = serving;
        NewRoutes = RouteTable.Of(serving.Select(sample => sample.New), routes => routes.Current);
        OldRoutes = new RouteBaseline(samples);
        OldMemory = samples.Max(sample => sample.Old?.Memory?.Peak);
        WriteExcess = serving.Select(sample => sample.WriteExcess).Append(1).Max();
        Replaced = [.. serving.Select(sample => sample.Old).OfType<VersionSample>()];
        Beside = Merge(serving.Where(sample => sample.Stage != MemberStage.Promoted).Select(sample => sample.Old));

        Observations everywhere = Merge(samples.Select(sample => sample.Old));
        VersionSample?[] stillServing =
        [
            .. samples
                .Where(sample => sample is not { ExpectsRequests: true, Stage: MemberStage.Promoted })
                .Select(sample => sample.Old),
        ];
        Observations concurrent = Merge(stillServing);
        Observations nearest = Beside.Current.Count >= MinimumConcurrent ? Beside : concurrent;
        RequestStatistics ownHistory = Merge(Replaced).Earlier;
        History = ownHistory.Count >= MinimumConcurrent ? ownHistory : everywhere.Earlier;
        IsConcurrent =
            nearest.Current.Count >= MinimumConcurrent
            && stillServing.Sum(old => old?.Routes?.ClientRequests ?? old?.Requests.Current.Count) >= MinimumBaseline;
        Baseline = IsConcurrent ? nearest.Current : History.Plus(concurrent.Current);
        RecentBaseline = IsConcurrent && IsUsable(nearest.Recent) ? nearest.Recent : Baseline;
        AllOldLatencies = everywhere.Earlier.Plus(everywhere.Current).Latency;
        OldWaiting = everywhere.Waiting;
    }

    public GatePolicy Policy { get; }

    /// <summary>Whether a node judges its own sample.</summary>
    public bool IsLocal { get; }

    public Observations New { get; }

    /// <summary>Whether the step's time is up, so that only a real doubt may hold it.</summary>
    public bool IsFinal { get; init; }

    /// <summary>Whether more requests are worth waiting for, although nothing is known to be wrong.</summary>
    public bool MayWait => !IsFinal && Policy.MinimumSample > 0 && New.Seconds < WaitSeconds;

    /// <summary>The nodes where the new version has clients.</summary>
    public IReadOnlyList<RolloutSample> Serving { get; }

    public RouteTable NewRoutes { get; }

    public RouteBaseline OldRoutes { get; }

    /// <summary>The most memory that the old version has used on a node, in bytes.</summary>
    public long? OldMemory { get; }

    /// <summary>The highest <see cref="RolloutSample.WriteExcess"/>.</summary>
    public double WriteExcess { get; }

    public int ErrorsToFail => IsLocal ? 10 : 5;

    /// <summary>The old version on the nodes where the new one serves.</summary>
    public IReadOnlyList<VersionSample> Replaced { get; }

    /// <summary>The old version's requests on the nodes where both serve.</summary>
    public Observations Beside { get; }

    /// <summary>The old version's requests before the step.</summary>
    public RequestStatistics History { get; }

    /// <summary>The first with enough requests: <see cref="Beside"/>, other nodes, or <see cref="History"/>.</summary>
    public RequestStatistics Baseline { get; }

    public RequestStatistics RecentBaseline { get; }

    public LatencyHistogram AllOldLatencies { get; }

    public LatencyHistogram OldWaiting { get; }

    /// <summary>Whether the baseline was measured at the same time as the new version.</summary>
    public bool IsConcurrent { get; }

    /// <summary>Whether it was also measured on the same nodes.</summary>
    public bool IsSideBySide => Beside.Current.Count >= MinimumConcurrent;

    public bool HasBaseline => IsUsable(Baseline);

    public bool HasSample => New.Current.Count >= Policy.MinimumSample;

    /// <summary>Whether these are the version's first requests, and more of them are worth waiting for.</summary>
    public bool IsUnderScrutiny => New.Earlier.Count < Policy.MinimumSample && New.Seconds < ScrutinySeconds;

    /// <summary>The log-likelihood ratio that fails a gate. It grows with the iterated logarithm of the sample, which pays for
    /// looking at a growing sample repeatedly. A node looks at sliding windows for hours, so it needs more.</summary>
    public double EvidenceToFail => (IsLocal ? 13 : 8) + Math.Log(Math.Log(New.Current.Count + Math.E));

    public string BaselineName => IsConcurrent ? "the old version" : "the old version earlier";

    /// <summary>Why failures may come from a dependency of both versions; null if nothing suggests that.</summary>
    /// <param name="isSettled">Whether they began before the latest requests.</param>
    public string? FindSharedOutage(bool isSettled)
    {
        if (Replaced.Any(old => HealthGate.IsInDoubt(old) || (!IsConcurrent && old.Probes?.Current.Errors > 0)))
            return "The old version's health hook fails too.";

        // A node runs that hook before it acts. Others must allow time for the next periodic run.
        return !IsLocal && !IsConcurrent && !isSettled && Replaced.Any(old => old.Probes is not null)
            ? "The old version's health hook has yet to show whether it fails too."
            : null;
    }

    public static bool IsUsable(RequestStatistics baseline) => baseline.Count >= MinimumBaseline;

    private static Observations Merge(IEnumerable<VersionSample?> versions)
    {
        Observations[] all = [.. versions.OfType<VersionSample>().Select(version => version.Requests)];
        return new(
            RequestStatistics.Sum(all.Select(part => part.Current)),
            RequestStatistics.Sum(all.Select(part => part.Recent)),
            RequestStatistics.Sum(all.Select(part => part.Earlier)),
            all.Aggregate(LatencyHistogram.Empty, (sum, part) => sum.Plus(part.Waiting)),
            // The median, because the nodes of earlier waves were serving while those of this one were still starting.
            all.Select(part => part.Seconds).Where(seconds => seconds > 0).Order().ToArray()
                is [_, ..] times
                ? times[(times.Length - 1) / 2]
                : 0
        );
    }
}
