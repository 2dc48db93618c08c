using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Sends the release to the first members. The others fetch it from them.</summary>
internal sealed class UploadStep(StepContext context)
{
    private const int ParallelUploads = 8;

    public async Task<RolloutRecord> RunAsync(CancellationToken cancellation)
    {
        foreach (MemberLink[] links in context.Targets.Chunk(ParallelUploads))
        {
            string?[] failures = await Task.WhenAll(
                    links.Select(link =>
                        context.Session.TryAsync(() => context.Actions.UploadAsync(link.Name, cancellation), cancellation)
                    )
                )
                .ConfigureAwait(false);
            if (failures.OfType<string>().FirstOrDefault() is { } failure)
                return context.Record.Abort($"The upload failed. {failure}");
        }
        return context.Advance();
    }
}
