using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Contracts.Signing;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Signing;

/// <summary>Signs what retires a version or moves traffic. Without a key, it leaves everything unsigned.</summary>
/// <remarks>Equal statements are signed once, so a hardware key is not touched for each node. The methods are thread-safe, and
/// throw <see cref="ReleaseException"/> if the key cannot sign.</remarks>
/// <param name="keyFile">A private key, a public key whose private half is in the SSH agent, or null.</param>
internal sealed class RecordSigner(string? keyFile)
{
    private const long CutoverLifetimeSeconds = 3600;

    private readonly Dictionary<string, string> _signatures = [];
    private readonly object _lock = new();
    private long _expires;

    /// <summary>The signer without a key.</summary>
    public static RecordSigner None { get; } = new(null);

    /// <summary>Whether it signs.</summary>
    public bool HasKey => keyFile is not null;

    /// <summary>Fails unless the key can sign, and the node would accept its signatures for an application.</summary>
    public async Task CheckKeyAsync(VmNode node, string application, CancellationToken cancellation)
    {
        if (!HasKey)
            return;
        var probe = new KeyProbe(SignText(KeyProbe.Statement(application), cancellation));
        if (node.RequiresSignedRecords == true)
            await node.Client.VerifyKeyAsync(application, probe, cancellation).ConfigureAwait(false);
    }

    /// <summary>The envelope of a record. One that derives from a node's must pass <see cref="RolloutTrust"/> first.</summary>
    public RolloutEnvelope Sign(RolloutRecord record, CancellationToken cancellation)
    {
        int generation =
            record.State == RolloutState.RolledBack ? TombstoneSignature.Withdrawal(record.Publication) : record.Publication;
        var key = new ReleaseKey(record.Application, record.Version);
        TombstoneSignature? tombstone = HasKey && generation > 0 ? SignGeneration(key, generation, cancellation) : null;
        var envelope = RolloutEnvelope.Of(record with { Tombstone = tombstone });
        return HasKey ? envelope with { Signature = SignText(envelope.Json, cancellation) } : envelope;
    }

    /// <summary>Signs a switch request for the plan that its coordinator returned.</summary>
    /// <exception cref="InvalidDataException">The plan does something that the request does not ask for.</exception>
    public SwitchRequest Sign(
        string application,
        SwitchRequest request,
        SwitchPlan plan,
        IReadOnlyDictionary<string, TrafficInfo> nodes,
        CancellationToken cancellation
    )
    {
        if (!HasKey)
            return request;
        if (PlanReview.FindFault(request, plan, nodes) is { } fault)
            throw new InvalidDataException(
                $"The node's plan was not signed, because it {fault}. Get-AppTraffic shows the members."
            );
        long expires = CutoverExpiry();
        return request with { Signature = new(expires, SignText(plan.Statement(application, expires), cancellation)) };
    }

    /// <summary>Signs a stop request for a node, if it makes the version obsolete.</summary>
    public async Task<StopVersionRequest> SignAsync(
        VmNode node,
        ReleaseKey key,
        StopVersionRequest request,
        CancellationToken cancellation
    )
    {
        if (!HasKey || !request.Obsolete)
            return request;
        // A script may give its consent for every version that it stops, so that alone does not end the application.
        bool endsApplication =
            request.Force
            && !(await node.Client.GetVersionsAsync(cancellation).ConfigureAwait(false)).Any(other =>
                other.Application == key.Application && other.Version != key.Version && other.State == AppVersionState.Running
            );
        return request with { Signature = SignTombstone(key, new(0, request.RemoveState, endsApplication, ""), cancellation) };
    }

    /// <summary>Signs a rollback request for a node.</summary>
    public async Task<RollBackRequest> SignAsync(
        VmNode node,
        string application,
        RollBackRequest request,
        CancellationToken cancellation
    )
    {
        if (!HasKey)
            return request;
        var key = new ReleaseKey(application, request.Version);
        int generation = request.Obsolete
            ? 0
            : TombstoneSignature.Withdrawal(await node.Client.GetGenerationAsync(key, cancellation).ConfigureAwait(false));
        return request with { Signature = SignGeneration(key, generation, cancellation) };
    }

    /// <exception cref="ProblemException">The node requires signed records, and there is no key.</exception>
    public void RequireKeyFor(string node, NodeInfo info)
    {
        if (!HasKey && info.RequiresSignedRecords)
            throw new ProblemException(
                node,
                new Problem(
                    ProblemCode.RecordUnsigned,
                    "The node requires signed records, so nothing was changed.",
                    "Give an operator's key with -SigningKey.",
                    (int)System.Net.HttpStatusCode.Forbidden
                )
            );
    }

    /// <summary>The signature for publishing a version on a node; null if it was never withdrawn there.</summary>
    public async Task<TombstoneSignature?> SignPublicationAsync(VmNode node, ReleaseKey key, CancellationToken cancellation)
    {
        if (!HasKey)
            return null;
        int generation = await node.Client.GetGenerationAsync(key, cancellation).ConfigureAwait(false);
        return generation > 0 ? SignGeneration(key, TombstoneSignature.Publication(generation), cancellation) : null;
    }

    /// <summary>Whether this signer signed a record.</summary>
    public bool HasSigned(RolloutEnvelope envelope)
    {
        lock (_lock)
            return _signatures.ContainsKey(envelope.Json);
    }

    private long CutoverExpiry()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        lock (_lock)
        {
            if (_expires - now < CutoverLifetimeSeconds / 2)
                _expires = now + CutoverLifetimeSeconds;
            return _expires;
        }
    }

    private TombstoneSignature SignGeneration(ReleaseKey key, int generation, CancellationToken cancellation) =>
        SignTombstone(key, new(generation, RemoveState: false, EndsApplication: false, ""), cancellation);

    private TombstoneSignature SignTombstone(ReleaseKey key, TombstoneSignature terms, CancellationToken cancellation) =>
        terms with
        {
            Value = SignText(terms.Statement(key), cancellation),
        };

    private string SignText(string text, CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_signatures.TryGetValue(text, out string? known))
                return known;
            var signer = new ReleaseSigner(keyFile!, RecordSignature.Namespace, "the record");
            return _signatures[text] = TextFile.DecodeTrimmed(signer.Sign(Encoding.UTF8.GetBytes(text), cancellation));
        }
    }
}
