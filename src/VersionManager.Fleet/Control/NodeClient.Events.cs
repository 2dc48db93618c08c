using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>One page of the event journal, newest first.</summary>
    public Task<IReadOnlyList<AppEventInfo>> GetEventsAsync(EventQuery query, CancellationToken cancellation) =>
        GetAsync(
            "/v1/events"
                + Query(
                    ("application", query.Application),
                    ("rollout", query.Rollout),
                    ("since", query.Since?.ToString("O")),
                    ("until", query.Until?.ToString("O")),
                    ("after", query.After),
                    ("before", query.Before),
                    ("count", query.Count)
                ),
            ContractsJson.Default.IReadOnlyListAppEventInfo,
            cancellation
        );

    /// <summary>The newest events that also pass a filter, from as many pages as it takes.</summary>
    public async Task<IReadOnlyList<AppEventInfo>> FindEventsAsync(
        EventQuery query,
        Func<AppEventInfo, bool> filter,
        int count,
        CancellationToken cancellation
    )
    {
        List<AppEventInfo> found = [];
        query = query with { Count = Math.Min(count, EventQuery.MaxCount) };
        while (found.Count < count)
        {
            IReadOnlyList<AppEventInfo> page = await GetEventsAsync(query, cancellation).ConfigureAwait(false);
            found.AddRange(page.Where(filter).Take(count - found.Count));
            if (page.Count < query.Count || page[^1].Sequence >= query.Before)
                break;
            query = query with { Before = page[^1].Sequence, Count = EventQuery.MaxCount };
        }
        return found;
    }

    /// <summary>Adds gate results to the journal. If there are too many, it keeps the worst.</summary>
    public Task RecordGatesAsync(RecordGatesRequest request, CancellationToken cancellation) =>
        PostAsync(
            "/v1/events",
            request with
            {
                Results = [.. request.Results.OrderByDescending(result => result.Outcome).Take(RecordGatesRequest.MaxResults)],
            },
            cancellation
        );
}
