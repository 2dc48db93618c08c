using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Rollouts;

/// <summary>A rollout, and the connections to its members.</summary>
internal sealed class RolloutTarget
{
    /// <summary>Matches members with the given nodes, and with other connected nodes that have their names.</summary>
    public RolloutTarget(RolloutEnvelope envelope, IReadOnlyList<NodeReference> given, RolloutAuthor author, bool hasCoordinator)
    {
        (Envelope, Record, Author) = (envelope, envelope.Open(), author);
        ILookup<string?, NodeReference> byAddress = given.ToLookup(node => node.KnownAddress);
        Members = [.. Record.Members.Select(member => new RolloutNode(Record.Application, member, Find(member)))];
        Fleet = new RolloutFleet(Record.Application, Members, hasCoordinator, author, TimeProvider.System);

        NodeReference? Find(RolloutMember member) =>
            byAddress[member.Address].FirstOrDefault()
            ?? byAddress[null].FirstOrDefault(node => node.Name.Equals(member.Name, StringComparison.OrdinalIgnoreCase))
            ?? (NodeRegistry.Shared.Find(member.Name) is { } connected ? new NodeReference(connected) : null);
    }

    public RolloutEnvelope Envelope { get; }
    public RolloutRecord Record { get; }
    public RolloutAuthor Author { get; }
    public IReadOnlyList<RolloutNode> Members { get; }
    public RolloutFleet Fleet { get; }

    /// <summary>Null unless the command was given the release folder.</summary>
    public ReleaseFolder? Release { get; init; }

    public string Name => $"{Record.Application} {Record.Version}";

    public string MemberNames => NodeNames.Of(Members.Select(node => node.Member));

    public RolloutNode this[string member] => Members.First(node => node.Member == member);

    /// <summary>Keeps a forgotten connection from counting as a failed node and causing a rollback.</summary>
    public void RequireAllMembers()
    {
        if (NodeNames.Of(Members.Where(node => !node.IsGiven).Select(node => node.Member)) is { Length: > 0 } missing)
        {
            throw new NodeException(
                NodeErrorKind.MemberNotFound,
                missing,
                $"Nothing was changed: the rollout of {Name} also includes {missing}. "
                    + "Give all members with -Node, even those that are down."
            );
        }
    }

    /// <summary>Runs an operation of a driver that acts on the members.</summary>
    public async Task<AppRollout> DriveAsync(
        FleetWork work,
        DriverSettings settings,
        Func<RolloutDriver, CancellationToken, Task<AppRollout>> operation
    )
    {
        var reporter = new RolloutReporter(Fleet, Record, work.Output, work.Cancellation);
        var actions = new RolloutActions(this, work, settings);
        var driver = new RolloutDriver(Fleet with { DeploymentToken = settings.DeploymentToken }, Envelope, actions, reporter)
        {
            Force = settings.TakesLock,
            ApprovalTimeout = settings.ApprovalTimeoutSec * TimeSpan.FromSeconds(1),
        };
        AppRollout rollout = await operation(driver, work.Cancellation).ConfigureAwait(false);
        await reporter.FlushAsync().ConfigureAwait(false);
        return rollout with
        {
            CutRequests = actions.Stopped.Sum(old => old.CutRequests),
            CutConnections = actions.Stopped.Sum(old => old.CutConnections),
        };
    }
}
