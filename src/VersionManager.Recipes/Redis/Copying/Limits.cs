using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Refuses data that the target cannot hold. Clients can change these facts, so every phase checks them.</summary>
internal sealed class Limits(ServerPair servers, bool isLogical)
{
    private readonly Server _source = servers.Source;
    private readonly Server _target = servers.Target;

    public void CheckDatabases()
    {
        string setting = servers.Options.IsCluster && !servers.IsShadow ? "cluster-databases" : "databases";
        long count = Math.Max(1, Words.Number(_target[setting]));
        foreach ((int number, Info keys) in _source.Info.Databases)
        {
            if (number >= count)
                throw new HookException($"Database {number} has keys, but {_target.Label} has '{setting} {count}'. Increase it.");
            if (
                isLogical
                && (keys.Has("subexpiry") || keys.Has("keys_with_volatile_items"))
                && !_target.HasCommand("HPEXPIREAT")
                && _source
                    .Scan(number, "TYPE", "hash")
                    .Select(batch => FindFieldTtl(number, batch))
                    .FirstOrDefault(key => key is not null)
                    is string found
            )
                throw new HookException(
                    $"Database {number} has hash-field TTLs, such as in the key {Words.Key(found)}, "
                        + $"which {_target.Label} lacks. Remove them with HPERSIST."
                );
        }
    }

    /// <summary>Scans the keys, if the source knows more than the six classic types.</summary>
    public void CheckTypes(TimeSpan limit)
    {
        if (!isLogical || (!_source.Info.Modules.Any() && (_source.Info.IsValkey || _source.Info.Series < 800)))
            return;
        var clock = Stopwatch.StartNew();
        foreach ((int number, _) in _source.Refresh().Databases)
        foreach (List<string> keys in _source.Scan(number))
        {
            foreach (
                (string key, List<string> type) in keys.Zip(_source.CallAll(number, keys.Select(key => new[] { "TYPE", key })))
            )
            {
                if (type[0] is not ("none" or "string" or "list" or "set" or "zset" or "hash" or "stream"))
                    throw new HookException(
                        $"The key {Words.Key(key)} in database {number} has the type {type[0]}, "
                            + $"which cannot be copied to {_target.Label}. Delete or convert such keys."
                    );
            }
            if (limit != Timeout.InfiniteTimeSpan && clock.Elapsed > limit)
            {
                servers.Hook.Warn("The types of only some keys were checked. The pre-copy checks all of them before it starts.");
                return;
            }
        }
    }

    /// <summary>Compares the target's limit with the memory that the data takes in one of the servers.</summary>
    public void CheckMemory(Server holder)
    {
        long current = _source.Info.Number("maxmemory");
        long limit = Words.Number(_target.Original("maxmemory"));
        long used = holder.Info.Number("used_memory") - holder.Info.Number("mem_not_counted_for_evict");
        // A full cache is always at its limit, and may move to a version with the same limit.
        if (
            limit == 0
            || used <= limit
            || (current > 0 && limit >= current && _source.Info.Number("used_memory") > current * 0.9)
        )
            return;
        if ((current > 0 && (current <= limit || used > current)) || !new SettingsCopy(servers).IsCarried("maxmemory"))
            throw new HookException(
                $"The data needs {used} bytes, but {_target.Label} has 'maxmemory {limit}' and would evict keys or reject writes."
            );
    }

    private string? FindFieldTtl(int database, List<string> keys)
    {
        // In rounds, so that a large hash does not block the server.
        for (List<(string Key, string Cursor)> open = keys.ConvertAll(key => (key, "0")); open.Count > 0; )
        {
            var pages = open.Zip(
                    _source.CallAll(
                        database,
                        open.Select(hash => new[] { "HSCAN", hash.Key, hash.Cursor, "COUNT", "100", "NOVALUES" })
                    ),
                    (hash, page) => (hash.Key, Cursor: page[0], Fields: page[1..])
                )
                .ToList();
            var filled = pages.FindAll(page => page.Fields.Count > 0);
            int index = _source
                .CallAll(
                    database,
                    filled.Select(page => (string[])["HPTTL", page.Key, "FIELDS", $"{page.Fields.Count}", .. page.Fields])
                )
                .FindIndex(times => times.Any(time => Words.Number(time) >= 0));
            if (index >= 0)
                return filled[index].Key;
            open = [.. pages.Where(page => page.Cursor != "0").Select(page => (page.Key, page.Cursor))];
        }
        return null;
    }
}
