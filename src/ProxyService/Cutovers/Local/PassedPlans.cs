using System.Collections.Concurrent;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Remembers each application's last plan, so that a cutover that starts at once need not repeat its check.</summary>
internal sealed class PassedPlans(TimeProvider clock)
{
    // No longer than a pre-copy, during which the servers may change too.
    private static readonly TimeSpan Validity = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, (Cutover Plan, long Passed)> _plans = new();

    public void Add(string application, Cutover plan) => _plans[application] = (plan, clock.GetTimestamp());

    public void Forget(string application) => _plans.TryRemove(application, out _);

    /// <summary>Forgets the plan, and returns whether its check counts for this cutover.</summary>
    public bool Take(string application, Cutover cutover) =>
        _plans.TryRemove(application, out (Cutover Plan, long Passed) last)
        && !cutover.IsAutomatic
        && clock.GetElapsedTime(last.Passed) < Validity
        && VariablesOf(last.Plan).SequenceEqual(VariablesOf(cutover));

    // Each attempt has its own id.
    private static Dictionary<string, string> VariablesOf(Cutover cutover) =>
        CutoverVariables.Of(cutover with { Id = "" }, "check", outcome: null);
}
