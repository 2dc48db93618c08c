using Microsoft.Extensions.Time.Testing;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Tests.Rollouts;

/// <summary>Five nodes that gossip, on a simulated clock.
/// Everything runs on the test's thread, so a seed reproduces a run.</summary>
internal sealed class ModelFleet
{
    public ModelFleet(RolloutOptions options, ReleaseManifest? release = null, int seed = 0, FleetSnapshot? snapshot = null)
    {
        SynchronizationContext.SetSynchronizationContext(null);
        RolloutRecord first = (snapshot ?? Fleets.Of(5)).Plan(release ?? Fleets.Web, options);
        (First, Random) = (RolloutEnvelope.Of(first), new Random(seed));
        Nodes =
        [
            .. first.Members.Select(member => new ModelNode(member.Name, release?.Strategy == ReleaseStrategy.Cutover, Clock)),
        ];
    }

    public FakeTimeProvider Clock { get; } = new();
    public Random Random { get; }
    public RolloutEnvelope First { get; }
    public ModelNode[] Nodes { get; }
    public bool IsUploaded { get; set; }
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>How often the migrate hook has changed the database. A hook that fails changes nothing.</summary>
    public int MigrationRuns { get; set; }

    public bool MigrationFails { get; set; }
    public TimeSpan MigrationTime { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The winning record among the nodes that can be reached.</summary>
    public RolloutEnvelope Latest =>
        Connected.Aggregate(First, (best, node) => node.Envelope?.Supersedes(best) == true ? node.Envelope : best);

    private IEnumerable<ModelNode> Connected => Nodes.Where(node => !node.IsPartitioned);

    public T Finish<T>(Task<T> task)
    {
        Until(() => task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }

    public void Pass(double seconds)
    {
        DateTimeOffset end = Clock.GetUtcNow().AddSeconds(seconds);
        Until(() => Clock.GetUtcNow() >= end);
    }

    public void Until(Func<bool> condition)
    {
        while (!condition())
        {
            if (Clock.GetUtcNow() - Clock.Start > TimeSpan.FromMinutes(20))
                Assert.Fail($"The rollout is stuck: {Latest.Json}");
            Clock.Advance(Tick);
            if (Clock.GetUtcNow().Millisecond == 0 && Connected.Any(node => node.Envelope is not null))
                Gossip();
            Assert.True(IsUploaded || Nodes.All(node => node.Stage == MemberStage.Waiting), "A node started before the upload.");
            Assert.False(
                Nodes.Any(node => node.IsRetired) && Nodes.Any(node => node.Record is { IsAborted: true }),
                "A retired version is needed."
            );
        }
    }

    private void Gossip()
    {
        RolloutEnvelope latest = Connected
            .Select(node => node.Envelope)
            .OfType<RolloutEnvelope>()
            .Aggregate((best, next) => next.Supersedes(best) ? next : best);
        foreach (ModelNode node in Connected)
            node.Accept(latest);
    }
}
