using Microsoft.AspNetCore.Http.Features;

namespace VersionManager.GatewayService.Statistics;

/// <summary>The hashes of the URLs that have worked in one version. A later URL may displace an earlier one.</summary>
internal sealed class KnownUrls
{
    private const int Slots = 1 << 15;
    private const int FailedSlots = 1 << 10;
    private const int Failing = 1;

    private readonly int[] _slots = new int[Slots];

    // Apart from the others, which bad URLs must not displace.
    private readonly int[] _failed = new int[FailedSlots];

    /// <summary>A request without credentials does not count as the same as one with them.</summary>
    public static int HashOf(HttpContext context)
    {
        IHttpRequestFeature request = context.Features.GetRequiredFeature<IHttpRequestFeature>();
        IHeaderDictionary headers = request.Headers;
        bool hasCredentials = headers.Cookie.Count + headers.Authorization.Count > 0;
        return HashCode.Combine(
                request.Method.Length + request.Method[0],
                request.RawTarget,
                (string?)headers.Host,
                hasCredentials
            ) & ~Failing;
    }

    public bool HasWorked(int hash) => (SlotOf(hash) & ~Failing) == hash;

    public bool WorkedLast(int hash) => SlotOf(hash) == hash;

    public bool HasFailed(int hash) => FailedSlotOf(hash) == hash;

    public void Record(int hash, bool works)
    {
        if (!works)
            FailedSlotOf(hash) = hash;
        // Without a change there is no write, so processors keep sharing the cache line.
        if (works != WorkedLast(hash))
            SlotOf(hash) = works ? hash : hash | Failing;
    }

    private ref int FailedSlotOf(int hash) => ref _failed[(hash >> 1) & (FailedSlots - 1)];

    private ref int SlotOf(int hash) => ref _slots[(hash >> 1) & (Slots - 1)];
}
