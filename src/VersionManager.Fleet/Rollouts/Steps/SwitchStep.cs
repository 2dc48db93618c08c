using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Moves the clients of the step's members by cutover.</summary>
internal sealed class SwitchStep(StepContext context)
{
    public async Task<RolloutRecord> RunAsync(CancellationToken cancellation) =>
        await MoveAsync(context.Targets, cancellation).ConfigureAwait(false) ?? context.Advance();

    /// <summary>Switches those members that need a cutover. Returns the next revision if one fails.</summary>
    public async Task<RolloutRecord?> MoveAsync(IEnumerable<MemberLink> members, CancellationToken cancellation)
    {
        MemberLink[] moving =
        [
            .. members.Where(link => context.IsHealthy(link) && context.Plan.Baselines.ContainsKey(link.Name)),
        ];
        List<Task<(string Node, string? Failure)>> running =
        [
            .. moving.Chunk(context.Plan.SwitchesTogether ? int.MaxValue : 1).Select(group => SwitchAsync(group, cancellation)),
        ];
        while (running.Count > 0)
        {
            Task<(string, string?)> finished = await Task.WhenAny(running).ConfigureAwait(false);
            running.Remove(finished);
            // If the budget allows it, the step runs again and joins the other cutovers.
            if (await finished.ConfigureAwait(false) is (string node, { } failure))
                return context.Record.Charge([(node, failure)]);
        }
        return null;
    }

    private async Task<(string, string?)> SwitchAsync(MemberLink[] group, CancellationToken cancellation)
    {
        string[] names = [.. group.Select(link => link.Name)];
        Task Switch() => context.Actions.SwitchAsync(names, context.Record.Version, cancellation);
        return (names[0], await context.Session.TryAsync(Switch, cancellation).ConfigureAwait(false));
    }
}
