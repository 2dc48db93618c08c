using System.Collections.Concurrent;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Remembers each application's last plan, so that a cutover that starts at once need not repeat its check.</summary>
internal sealed class PassedPlans(TimeProvider clock)
{
    // No longer than a pre-copy, during which the servers may change too.
    private static readonly TimeSpan Validity = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, Passed> _plans = new();

    public void Add(string application, Cutover plan, CheckReport report) =>
        _plans[application] = new Passed(plan, report, clock.GetTimestamp());

    public void Forget(string application) => _plans.TryRemove(application, out _);

    /// <summary>Forgets the plan, and returns its report if that counts for this cutover.</summary>
    public CheckReport? Take(string application, Cutover cutover) =>
        _plans.TryRemove(application, out Passed? last)
        && !cutover.IsAutomatic
        && clock.GetElapsedTime(last.Time) < Validity
        && VariablesOf(last.Plan).SequenceEqual(VariablesOf(cutover))
            ? last.Report
            : null;

    // Each attempt has its own id.
    private static Dictionary<string, string> VariablesOf(Cutover cutover) =>
        CutoverVariables.Of(cutover with { Id = "" }, "check", outcome: null);

    private sealed record Passed(Cutover Plan, CheckReport Report, long Time);
}
