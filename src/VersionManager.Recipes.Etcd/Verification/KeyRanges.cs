using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Mvccpb;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Verification;

/// <summary>
/// Compares all keys page by page. etcd walks its index over a whole range even if the request has a limit, so the idle copy is
/// asked for the open-ended pages, and the source only for the range that each of them covers.
/// </summary>
/// <param name="source">May have clients.</param>
/// <param name="revision">The source's revision that the copy must have.</param>
/// <param name="copy">Has no clients.</param>
/// <param name="findings">Gets the result.</param>
internal sealed class KeyRanges(Server source, long revision, Server copy, Findings findings)
{
    /// <summary>The daemon ends a hook at its own limit.</summary>
    public const int Seconds = 300;

    private const int LongestPage = 4096;
    private const int PageBytes = 1 << 20;
    private const int EnoughDifferences = 20;

    // As a range's start, the lowest key. As its end, no end.
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    private int _limit = 16;
    private bool _isCompacted;

    /// <summary>Calls <paramref name="onRead"/> with the bytes of each page of the source. Stops at many differences.</summary>
    public void Compare(Action<long>? onRead = null)
    {
        for (ByteString start = Zero; findings.Differences.Count < EnoughDifferences; )
        {
            RangeResponse actual = ReadPage(copy, start, Zero, 0);
            findings.Total = Math.Max(findings.Total, actual.Count);
            ByteString end = actual.More ? After(actual.Kvs[^1]) : Zero;
            RangeResponse expected = ReadSource(start, end);
            end = expected.More ? After(expected.Kvs[^1]) : end;
            bool isLast = !actual.More && !expected.More;
            ComparePage(expected.Kvs, actual.Kvs.Where(pair => isLast || pair.Key.Span.SequenceCompareTo(end.Span) < 0));
            int bytes = expected.CalculateSize();
            findings.Bytes += bytes;
            onRead?.Invoke(bytes);
            if (isLast)
                return;
            start = end;
            _limit = Math.Max(bytes, actual.CalculateSize()) > PageBytes ? (_limit + 1) / 2 : Math.Min(2 * _limit, LongestPage);
        }
    }

    private static ByteString After(KeyValue pair) => ByteString.CopyFrom([.. pair.Key.Span, 0]);

    private static string Describe(KeyValue expected, KeyValue actual) =>
        expected.Value != actual.Value ? "has another value"
        : expected.Lease != actual.Lease ? $"has the lease {actual.Lease:x16} instead of {expected.Lease:x16}"
        : $"has the revisions {actual.CreateRevision} and {actual.ModRevision} and the version {actual.Version} "
            + $"instead of {expected.CreateRevision}, {expected.ModRevision} and {expected.Version}";

    private void ComparePage(IEnumerable<KeyValue> expected, IEnumerable<KeyValue> actual)
    {
        var unmatched = actual.ToDictionary(pair => pair.Key);
        // Keys with a later revision appear only after a compaction, when the source shows its present state.
        foreach (KeyValue pair in expected.Where(pair => pair.CreateRevision <= revision))
        {
            bool isInCopy = unmatched.Remove(pair.Key, out KeyValue? copied);
            if (pair.Equals(copied))
                findings.Keys++;
            else if (pair.ModRevision > revision && copied?.CreateRevision == pair.CreateRevision)
                findings.LostKeys++;
            else
                findings.Add($"key {Findings.Quote(pair.Key)}", true, isInCopy, isInCopy ? Describe(pair, copied!) : "");
        }
        if (_isCompacted)
            findings.LostKeys += unmatched.Count;
        else
            findings.Differences.AddRange(unmatched.Keys.Select(key => $"key {Findings.Quote(key)} is extra"));
    }

    private RangeResponse ReadSource(ByteString start, ByteString end)
    {
        try
        {
            return ReadPage(source, start, end, _isCompacted ? 0 : revision);
        }
        catch (HookException error) when (error.Message.Contains("has been compacted"))
        {
            _isCompacted = true;
            return ReadPage(source, start, end, 0);
        }
    }

    // A request cannot limit its response in bytes. One that is too long is dropped unread, and asked for again with fewer keys.
    private RangeResponse ReadPage(Server server, ByteString start, ByteString end, long at)
    {
        for (; ; _limit = (_limit + 7) / 8)
        {
            var request = new RangeRequest
            {
                Key = start,
                RangeEnd = end,
                Revision = at,
                Limit = _limit,
            };
            RangeResponse? page = server.Session.Call(
                (channel, call) =>
                {
                    try
                    {
                        return new KV.KVClient(channel).Range(request, call);
                    }
                    catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted && request.Limit > 1)
                    {
                        return null;
                    }
                },
                Seconds,
                isBounded: request.Limit > 1
            );
            if (page is not null)
                return page;
        }
    }
}
