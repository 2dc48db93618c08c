using System.Diagnostics;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Refuses data that the target cannot hold. Clients can change these facts, so every phase checks them.</summary>
internal sealed class Limits(ServerPair servers, bool isLogical)
{
    public static readonly Rule TooFewDatabases = Rule.Refusal(
        "Database {number} has keys, but {target} has '{setting} {count}'.",
        "Increase it."
    );
    public static readonly Rule FieldTtls = Rule.Refusal(
        "Database {number} has hash-field TTLs, such as in the key {key}, which {target} lacks.",
        "Remove them with HPERSIST."
    );
    public static readonly Rule UnsupportedType = Rule.Refusal(
        "The key {key} in database {number} has the type {type}, which cannot be copied to {target}.",
        "Delete or convert such keys."
    );
    public static readonly Rule TooLittleMemory = Rule.Refusal(
        "The data needs {used} bytes, but {target} has 'maxmemory {limit}' and would evict keys or reject writes."
    );
    public static readonly Rule TypesPartlyChecked = Rule.Fact(
        PlanTopic.Copy,
        "The types of only some keys were checked. The pre-copy checks all of them before it starts."
    );

    private readonly Server _source = servers.Source;
    private readonly Server _target = servers.Target;

    public static IEnumerable<Finding> JudgeDatabases(Info source, string target, string setting, long count) =>
        source
            .Databases.Where(db => db.Number >= count)
            .Take(1)
            .Select(db => TooFewDatabases.Of(db.Number, target, setting, count));

    public static IEnumerable<Finding> JudgeTypes(IEnumerable<(string Name, string Type)> keys, int database, string target) =>
        keys.Where(key => key.Type is not ("none" or "string" or "list" or "set" or "zset" or "hash" or "stream"))
            .Take(1)
            .Select(key => UnsupportedType.Of(Words.Key(key.Name), database, key.Type, target));

    /// <summary>Asks whether the target gets the source's limit only if that matters, because this runs in the pause.</summary>
    public static IEnumerable<Finding> JudgeMemory(Info source, Info holder, string target, long limit, Func<bool> isCarried)
    {
        long current = source.Number("maxmemory");
        long used = holder.Number("used_memory") - holder.Number("mem_not_counted_for_evict");
        // A full cache is always at its limit, and may move to a version with the same limit.
        if (limit == 0 || used <= limit || (current > 0 && limit >= current && source.Number("used_memory") > current * 0.9))
            return [];
        return (current > 0 && (current <= limit || used > current)) || !isCarried()
            ? [TooLittleMemory.Of(used, target, limit)]
            : [];
    }

    public void CheckDatabases()
    {
        string setting = servers.Options.IsCluster && !servers.IsShadow ? "cluster-databases" : "databases";
        JudgeDatabases(_source.Info, _target.Label, setting, Math.Max(1, Words.Number(_target[setting]))).Require();
        foreach ((int number, Info keys) in _source.Info.Databases)
        {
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
                throw new HookException($"{FieldTtls.Of(number, Words.Key(found), _target.Label)}");
        }
    }

    /// <summary>Scans the keys, if the source knows more than the six classic types. False if the time ran out.</summary>
    public bool CheckTypes(TimeSpan limit)
    {
        if (!isLogical || (!_source.Info.Modules.Any() && (_source.Info.IsValkey || _source.Info.Series < 800)))
            return true;
        var clock = Stopwatch.StartNew();
        foreach ((int number, _) in _source.Refresh().Databases)
        foreach (List<string> keys in _source.Scan(number))
        {
            List<List<string>> types = _source.CallAll(number, keys.Select(key => new[] { "TYPE", key }));
            JudgeTypes(keys.Zip(types.Select(type => type[0])), number, _target.Label).Require();
            if (limit != Timeout.InfiniteTimeSpan && clock.Elapsed > limit)
                return false;
        }
        return true;
    }

    /// <summary>Compares the target's limit with the memory that the data takes in one of the servers.</summary>
    public void CheckMemory(Server holder)
    {
        long limit = Words.Number(_target.Original("maxmemory"));
        JudgeMemory(_source.Info, holder.Info, _target.Label, limit, () => SettingsFacts.Observe(servers).IsCarried("maxmemory"))
            .Require();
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
