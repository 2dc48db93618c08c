using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet;

/// <summary>Checks <c>-SigningKey</c> against all nodes before any of them is changed.</summary>
internal sealed class SigningCheck(RecordSigner signer, FleetWork work)
{
    /// <summary>Whether the command may continue. Otherwise the first error has been written.</summary>
    public async Task<bool> AllowsAsync(string application, IEnumerable<NodeTraffic> nodes)
    {
        int failures = 0;
        await work.ForEachAsync(
                nodes,
                node => CheckAsync(application, node),
                (node, error) =>
                {
                    if (Interlocked.Increment(ref failures) == 1)
                        work.Fail(error, node.Name);
                }
            )
            .ConfigureAwait(false);
        return failures == 0;
    }

    private async Task CheckAsync(string application, NodeTraffic node)
    {
        signer.RequireKeyFor(node.Name, node.Info);
        if (!signer.HasKey)
            return;
        VmNode target = await node.Node.ConnectAsync(work.Cancellation).ConfigureAwait(false);
        await signer.CheckKeyAsync(target, application, work.Cancellation).ConfigureAwait(false);
    }
}
