using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Rollouts;

/// <summary>This shell's operator and signing key.</summary>
/// <param name="signer">The signer.</param>
/// <param name="nodes">The nodes that the operator gave. They vouch for records.</param>
internal sealed class RolloutAuthor(RecordSigner signer, IReadOnlyList<NodeReference> nodes)
{
    private readonly RolloutTrust _trust = new(signer);
    private readonly Dictionary<string, VmNode> _voters = [];

    public RecordSigner Signer => signer;

    /// <summary>The operator, as user@host.</summary>
    public string Name { get; init; } = OperatorName.Current;

    // A hardware key may wait for a touch, which must not block a lease renewal.
    public Task<RolloutEnvelope> SignAsync(RolloutRecord record, CancellationToken cancellation) =>
        signer.HasKey
            ? Task.Run(() => signer.Sign(record, cancellation), cancellation)
            : Task.FromResult(signer.Sign(record, cancellation));

    /// <summary>Whether a record from a node may be obeyed and revised.</summary>
    public Task<bool> TrustsAsync(RolloutEnvelope record, CancellationToken cancellation) =>
        _trust.IsTrustedAsync(record, signer.HasKey ? Voters() : [], cancellation);

    // A node that loses its connection keeps counting, or a majority would shrink.
    private VmNode[] Voters()
    {
        lock (_voters)
        {
            foreach (NodeReference node in nodes)
            {
                if ((NodeRegistry.Shared.Find(node.Name) ?? node.Node) is { RequiresSignedRecords: not null } known)
                    _voters[node.Name] = known;
            }
            return [.. _voters.Values];
        }
    }
}
