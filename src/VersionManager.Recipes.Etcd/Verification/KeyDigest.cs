using Etcdserverpb;
using Google.Protobuf;
using VersionManager.Recipes.Etcd.Servers;

namespace VersionManager.Recipes.Etcd.Verification;

/// <summary>
/// A member's keys in brief. etcd 3.3 to 3.5 compute HashKV in the same way: over every revision since the last compaction and
/// the current revision of every key, each with its value, version, create revision and lease.
/// </summary>
/// <param name="Revision">The current revision.</param>
/// <param name="Compacted">The revision of the last compaction.</param>
/// <param name="Hash">Of the database's records.</param>
/// <param name="Count">The keys in the member's index, through which clients find those records.</param>
internal sealed record KeyDigest(long Revision, long Compacted, uint Hash, long Count)
{
    /// <summary>Only for a member without clients: the hash has no rate limit, and commits wait for it.</summary>
    public static KeyDigest Read(Server server)
    {
        var all = new RangeRequest
        {
            Key = ByteString.CopyFrom(0),
            RangeEnd = ByteString.CopyFrom(0),
            CountOnly = true,
        };
        // The count is linearizable, so the hash that follows includes every acknowledged write.
        long count = server.Session.Call((channel, call) => new KV.KVClient(channel).Range(all, call), KeyRanges.Seconds).Count;
        HashKVResponse hash = server.Session.Call(
            (channel, call) => new Maintenance.MaintenanceClient(channel).HashKV(new(), call),
            KeyRanges.Seconds
        );
        return new(hash.Header.Revision, Math.Max(0, hash.CompactRevision), hash.Hash, count);
    }

    /// <summary>Equal digests settle it. Otherwise <paramref name="compareRanges"/> names the keys that differ.</summary>
    public static void Compare(KeyDigest source, KeyDigest copy, Findings findings, Action compareRanges)
    {
        if (source == copy)
        {
            findings.Method = "keys and their history by HashKV";
            findings.Keys = findings.Total = copy.Count;
            return;
        }
        compareRanges();
        if (findings.Differences.Count > 0)
            return;
        if (copy.Compacted > source.Compacted)
            findings.Differences.Add($"the history before revision {copy.Compacted} is missing");
        // Without any key, the hash includes the records that a running compaction has not deleted yet.
        else if (copy.Compacted < source.Compacted || source.Count + copy.Count == 0)
            findings.NotCompared.Add("the history of keys: its hashes are not comparable around a compaction");
        else
            findings.Differences.Add($"the history of revisions {source.Compacted + 1} to {source.Revision} differs");
    }
}
