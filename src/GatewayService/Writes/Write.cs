using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Divergences;
using VersionManager.GatewayService.Door;
using VersionManager.GatewayService.Idempotency;
using VersionManager.GatewayService.Journaling;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Translation;

namespace VersionManager.GatewayService.Writes;

/// <summary>One write under way: the client's request, and its outcome so far at each version.</summary>
internal sealed class Write : IDisposable
{
    private readonly Dictionary<Version, WriteResult> _results = [];
    private readonly Dictionary<Version, WriteResult> _retried = [];
    private readonly List<Route> _entered = [];
    private readonly DivergenceLog _divergences;
    private DivergenceInfo? _draft;

    /// <summary>A write that was not sent yet; versions that committed an earlier try with the same key count as done.</summary>
    /// <param name="request">The client's request.</param>
    /// <param name="key">The record of its idempotency key; null when it has none.</param>
    /// <param name="divergences">Gives the write an id if it needs one.</param>
    public Write(ClientRequest request, KeyRecord? key, DivergenceLog divergences)
    {
        (Request, Key, _divergences) = (request, key, divergences);
        foreach (KeyVersion done in key?.Done ?? [])
            _results[done.Version] = new WriteResult(WriteOutcome.Committed, done.Status, null) { Kept = done.Answer };
    }

    /// <summary>The client's request.</summary>
    public ClientRequest Request { get; }

    /// <summary>The record of its idempotency key; null when it has none.</summary>
    public KeyRecord? Key { get; private set; }

    /// <summary>Delays a handover until it is disposed of.</summary>
    public required IDisposable HandoverLease { get; init; }

    /// <summary>Its copy for the journal; null while the journal is off.</summary>
    public WriteCapture? Capture { get; init; }

    /// <summary>Whether the client got only a part of the response.</summary>
    public bool IsResponseBroken { get; set; }

    /// <summary>The lock on the write's path; null while it holds none.</summary>
    public WriteOrder.Lease? PathLease { get; set; }

    /// <summary>Whether the log of divergences has recorded that the write is under way.</summary>
    public bool Begun { get; set; }

    /// <summary>The result at each version.</summary>
    public IReadOnlyDictionary<Version, WriteResult> Results => _results;

    /// <summary>The outcome at each version.</summary>
    public IReadOnlyDictionary<Version, WriteOutcome> Outcomes =>
        _results.ToDictionary(result => result.Key, result => result.Value.Outcome);

    /// <summary>Whether the write was sent to some version, so that the version may have it.</summary>
    public bool WasSent => _retried.Count > 0 || _results.Values.Any(result => result.Outcome != WriteOutcome.Unsent);

    /// <summary>The translation for each version. Several tasks fill the dictionary, which is also their lock.</summary>
    public Dictionary<Version, TranslationResult> Translations { get; } = [];

    /// <summary>The tokens by which a cutover stops the write, one for each version at which it is in flight.</summary>
    public List<CancellationToken> CutOffs => _entered.ConvertAll(route => route.Use.CutOff);

    /// <summary>Lets other writes and a handover proceed. Only the response is left, which the client may read slowly.</summary>
    public void EndTurn()
    {
        Capture?.Acknowledge();
        ReleasePath();
        HandoverLease.Dispose();
    }

    /// <summary>Releases the lock on the write's path, if it holds one.</summary>
    public void ReleasePath()
    {
        PathLease?.Dispose();
        PathLease = null;
    }

    /// <summary>Records that the write counts as under way at <paramref name="route"/>, until it is over.</summary>
    public void Entered(Route route) => _entered.Add(route);

    /// <summary>Forgets the attempts that reached no version, and stops counting as in flight.</summary>
    public void ResetUnsent()
    {
        foreach (Version version in _results.Keys.Where(version => _results[version].Outcome == WriteOutcome.Unsent).ToArray())
            _results.Remove(version);
        foreach (Route route in _entered)
            route.Use.Undo();
        _entered.Clear();
    }

    /// <summary>Sets or replaces the result at <paramref name="version"/>.</summary>
    public void Set(Version version, WriteResult result)
    {
        if (_results.Remove(version, out WriteResult? before))
            before.Dispose();
        _results.Add(version, result);
    }

    /// <summary>Counts a 302 as a rejection if another version responded 2xx: it probably leads to a login page.</summary>
    public void RejectLoneRedirects()
    {
        if (!_results.Values.Any(result => result.Status is >= 200 and < 300))
            return;
        foreach ((Version version, WriteResult result) in _results.Where(entry => entry.Value.Status == 302).ToArray())
            _results[version] = result with { Outcome = WriteOutcome.Rejected };
    }

    /// <summary>Removes a result, so that the write is sent again.</summary>
    public void Retry(Version version)
    {
        if (_results.Remove(version, out WriteResult? result) && result.Outcome == WriteOutcome.Unknown)
            _retried[version] = result;
    }

    /// <summary>Puts back the results removed by <see cref="Retry"/> of versions that could not be reached since: they may have
    /// the write of the first time.</summary>
    public void Recall()
    {
        foreach ((Version version, WriteResult result) in _retried)
        {
            if (_results.GetValueOrDefault(version) is null or { Outcome: WriteOutcome.Unsent })
                _results[version] = result;
        }
    }

    /// <summary>The versions that have the write, or did not have the target of a DELETE.</summary>
    public HashSet<Version> Committed() =>
        [.. _results.Where(result => WriteVerdict.Has(result.Value.Outcome)).Select(result => result.Key)];

    /// <summary>The idempotency key's record now; null when there is no key.</summary>
    public KeyRecord? Remember(IReadOnlyDictionary<Version, KeptAnswer>? answers = null, KeptAnswer? answer = null)
    {
        if (Key is null)
            return null;
        KeyVersion[] done =
        [
            .. _results
                .Where(result => result.Value.Outcome == WriteOutcome.Committed)
                .Select(result => new KeyVersion(
                    result.Key,
                    result.Value.Status ?? StatusCodes.Status200OK,
                    answers?.GetValueOrDefault(result.Key) ?? result.Value.Kept
                )),
        ];
        return Key = Key with { Done = done, Answer = answer };
    }

    /// <summary>The write as a divergence, with its outcomes so far.</summary>
    /// <param name="underWay">The versions that the write is being sent to.</param>
    public DivergenceInfo Describe(IEnumerable<Version>? underWay = null) =>
        (_draft ??= _divergences.Draft(Request.Method, Request.Target, Key?.Key)) with
        {
            Versions =
            [
                .. _results
                    .Select(result => result.Value.Describe(result.Key))
                    .Concat((underWay ?? []).Select(Unfinished))
                    .OrderByDescending(write => write.Version),
            ],
        };

    /// <summary>Disposes of the answers, and ends the write's count at the versions.</summary>
    public void Dispose()
    {
        ReleasePath();
        foreach (TranslationResult translation in Translations.Values)
            translation.Dispose();
        foreach (WriteResult result in _results.Values)
            result.Dispose();
        foreach (Route route in _entered)
            route.Use.End(RequestKind.Write, Request.Client);
    }

    private static VersionWrite Unfinished(Version version) =>
        new(version, WriteOutcome.Unknown, null, "the gateway exited while the write was in flight");
}
