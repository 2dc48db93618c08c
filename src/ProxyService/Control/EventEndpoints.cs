using System.Globalization;
using Microsoft.AspNetCore.Http.Features;
using VersionManager.Contracts;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Events;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/events</c>: the event journal.</summary>
internal sealed class EventEndpoints(EventJournal journal, EventRecorder events) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Reads the event journal, newest first. `after` and `before` are sequence numbers; `since` and `until` are times.
        routes.MapGet("/v1/events", Ok(Json.IReadOnlyListAppEventInfo, List));
        // Records up to 64 gate results, and the details of a comparison.
        routes.MapPost("/v1/events", NoContent(RecordGatesAsync));
    }

    private IReadOnlyList<AppEventInfo> List(HttpContext http)
    {
        long count = Requests.Number(http, "count") ?? EventQuery.MaxCount;
        if (count is < 1 or > EventQuery.MaxCount)
            throw Requests.Invalid($"'count' must be from 1 to {EventQuery.MaxCount}.", "Use 'before' to get older events.");
        var query = new EventQuery(
            Requests.Query(http, "application"),
            Requests.Query(http, "rollout"),
            Time(http, "since"),
            Time(http, "until"),
            Requests.Number(http, "after"),
            Requests.Number(http, "before"),
            (int)count
        );
        return journal.Read(query);
    }

    private async Task RecordGatesAsync(HttpContext http)
    {
        RecordGatesRequest gates = await Requests.ReadAsync(http, Json.RecordGatesRequest);
        ReleaseKey key = Requests.Key(gates.Application, gates.Version?.ToString());
        if (
            gates is not { Rollout.Length: 16, Step: >= 0, Results.Count: <= RecordGatesRequest.MaxResults }
            || gates.Id == Guid.Empty
            || !gates.Results.All(IsValid)
            || (gates.Comparison is { } comparison && !IsValid(comparison))
        )
            throw Requests.Invalid(
                "The gate results are invalid.",
                $"Give an id, a rollout, a step and up to {RecordGatesRequest.MaxResults} results with gate, outcome and message."
            );

        AuditedRequest request = http.Features.GetRequiredFeature<AuditedRequest>();
        foreach ((int index, GateResult result) in gates.Results.Index())
        {
            (string outcome, EventSeverity severity) = result.Outcome switch
            {
                GateOutcome.Passed => ("passed", EventSeverity.Information),
                GateOutcome.Skipped => ("was skipped", EventSeverity.Information),
                GateOutcome.Failed => ("failed", EventSeverity.Error),
                _ => ("is inconclusive", EventSeverity.Warning),
            };
            string message = $"{result.Gate} gate {outcome}{(result.Node is null ? "" : $" on {result.Node}")}: {result.Message}";
            events.Record(
                new(EventKind.Gate, key.Application, key.Version, message, severity)
                {
                    Id = $"{gates.Id:N}/{index}",
                    Time = request.Started,
                    Operator = request.Operator,
                    User = request.User,
                    Rollout = gates.Rollout,
                    Step = gates.Step,
                    Gate = result,
                    Comparison = index == 0 ? gates.Comparison : null,
                }
            );
        }
    }

    // 1e999 parses as infinity, which the journal could not write.
    private static bool IsValid(GateResult? result) =>
        result is { Gate: not null, Message: not null }
        && Enum.IsDefined(result.Outcome)
        && new[] { result.Value, result.Baseline, result.Limit }.All(number => double.IsFinite(number ?? 0));

    private static bool IsValid(ComparisonSummary comparison) =>
        comparison is { Reason: not null, Nodes: not null, Differences: not null, Noise: not null }
        && Enum.IsDefined(comparison.Verdict)
        && comparison.Nodes.Concat(comparison.Ignore ?? []).All(text => text is not null)
        && comparison.Noise.All(noise => noise is { Route: not null, Field: not null, Reason: not null })
        && comparison.Differences.All(found =>
            found is { Route: not null, Field: not null, Examples: not null }
            && found.Examples.All(example => example is { Request: not null })
        )
        && new[] { comparison.ActiveLatency, comparison.ShadowLatency }.All(latency =>
            latency is null || double.IsFinite(latency.P50 + latency.P99)
        );

    private static DateTimeOffset? Time(HttpContext http, string name) =>
        Requests.Query(http, name) is not { } text ? null
        : DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? time
        : throw Requests.Invalid($"{name}: '{text}' is not a time.", "Write it like 2026-01-31T12:00:00Z.");
}
