using VersionManager.Contracts;
using VersionManager.Contracts.Writes;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>A page of a version's journalled writes.</summary>
    public Task<WritePage> GetWritesAsync(ReleaseKey key, long after, int count, CancellationToken cancellation) =>
        GetAsync(WritesOf(key) + Query(("after", after), ("count", count)), ContractsJson.Default.WritePage, cancellation);

    /// <summary>What a version's journal may lack.</summary>
    public Task<IReadOnlyList<JournalGap>> GetJournalGapsAsync(ReleaseKey key, CancellationToken cancellation) =>
        GetAsync(WritesOf(key) + "/gaps", ContractsJson.Default.IReadOnlyListJournalGap, cancellation);

    /// <summary>Checks a repair and counts its writes, without running anything.</summary>
    public Task<RepairResult> PlanRepairAsync(ReleaseKey key, RepairRequest request, CancellationToken cancellation) =>
        ReadAsync(PostAsync(WritesOf(key) + "/plan", request, cancellation), ContractsJson.Default.RepairResult);

    /// <summary>Repairs some of a version's writes.</summary>
    public async Task<RepairResult> RepairAsync(ReleaseKey key, RepairRequest request, CancellationToken cancellation)
    {
        TimeSpan hook = TimeSpan.FromSeconds(request.TimeoutSeconds);
        byte[] response = await PostAsync(WritesOf(key) + "/repairs", request, cancellation, hook).ConfigureAwait(false);
        return Read(response, ContractsJson.Default.RepairResult);
    }

    private static string WritesOf(ReleaseKey key) => $"/v1/writes/{Version(key.Application, key.Version)}";
}
