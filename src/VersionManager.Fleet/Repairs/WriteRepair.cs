using VersionManager.Contracts;
using VersionManager.Contracts.Writes;

namespace VersionManager.Fleet.Repairs;

/// <summary>Runs the repair that a node has planned, until no write is left or one fails.</summary>
internal sealed class WriteRepair(ReleaseKey key, RepairRequest request, IWorkOutput output)
{
    public async Task RunAsync(VmNode node, RepairResult result, CancellationToken cancellation)
    {
        RepairRequest pinned = request with { HookVersion = result.HookVersion };
        (int repaired, int total) = (0, result.Remaining + result.AlreadyRepaired);
        while (result is { Remaining: > 0, Failure: null })
        {
            output.Progress(node.Name, $"{result.Remaining} writes left", 1 - ((double)result.Remaining / total));
            result = await node.Client.RepairAsync(key, pinned, cancellation).ConfigureAwait(false);
            repaired += result.Repaired;
        }
        output.Write(
            new AppRepair(
                node.Name,
                key.Application,
                key.Version,
                result.HookVersion,
                repaired,
                result.AlreadyRepaired + result.Repaired - repaired,
                result.Remaining,
                [.. result.Gaps.Select(gap => AppWriteGap.Of(node.Name, key.Application, key.Version, gap))]
            )
        );
        if (result.Failure is { } failure)
            throw NodeErrorKind.RepairFailed.At(
                node.Name,
                $"the repair of {key} stopped. {failure.TrimEnd('.')}. Run Repair-AppWrite again to resume there."
            );
    }
}
