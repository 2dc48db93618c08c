using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Copies single keys again in the pause. It uses plain commands, because the target may not read a DUMP.</summary>
internal sealed class KeyRepair(ServerPair servers, int replicas)
{
    private const int MostKeys = 1000;

    // A key is held in memory as a whole. This is 10 MB, or that many small elements.
    private const int LargestCost = 50_000;
    private readonly Server _source = servers.Source;

    /// <summary>Takes the effort for each key, and what the pause can afford, in small elements.</summary>
    public static bool IsFeasible(IReadOnlyList<long> costs, long allowance) =>
        costs.Count <= MostKeys && costs.All(cost => cost <= LargestCost) && costs.Sum() <= allowance;

    /// <exception cref="ReplayException">A key cannot be copied.</exception>
    public void Run(IEnumerable<(int Database, string Name)> keys, bool includesFunctions)
    {
        var access = new CopyTarget(servers);
        access.Open();
        using (Loader loader = access.Load(replicas))
        {
            foreach ((int database, string key) in keys)
                CopyKey(loader, database, key);
            if (includesFunctions)
            {
                loader.Send("FUNCTION", "FLUSH");
                foreach (Response library in Ask(0, "FUNCTION", "LIST", "WITHCODE").Items)
                    loader.Send("FUNCTION", "LOAD", library["library_code"].Text!);
            }
            loader.Finish();
        }
        access.Close();
    }

    private static IEnumerable<string> Texts(IEnumerable<Response> items) => items.Select(item => item.Text ?? "");

    private Response Ask(int database, params string[] command) =>
        _source.Query(database, [(command, Verbatim.All)])[0] is var response && response.Error is null
            ? response
            : throw new ReplayException($"{command[0]} failed on {_source.Label}: {response.Error}");

    private void CopyKey(Loader loader, int database, string key)
    {
        loader.Send("SELECT", $"{database}");
        loader.Send("DEL", key);
        var streams = new StreamGroups(loader);
        foreach (List<string> command in Commands(database, key).Where(command => !streams.TryHold(command)))
            loader.Send(command);
        streams.Flush();
        bool isAbsolute = _source.Info.Series >= 700;
        long time = Ask(database, isAbsolute ? "PEXPIRETIME" : "PTTL", key).Number;
        // -2 means that it has expired meanwhile.
        if (time != -1)
            loader.Send(isAbsolute ? "PEXPIREAT" : "PEXPIRE", key, $"{time}");
    }

    private IEnumerable<List<string>> Commands(int database, string key)
    {
        return Ask(database, "TYPE", key).Text switch
        {
            "none" => [],
            "string" =>
            [
                ["SET", key, Ask(database, "GET", key).Text ?? ""],
            ],
            "list" => Add("RPUSH", Ask(database, "LRANGE", key, "0", "-1").Items),
            "set" => Add("SADD", Ask(database, "SMEMBERS", key).Items),
            // ZADD takes the score first.
            "zset" => Add("ZADD", Ask(database, "ZRANGE", key, "0", "-1", "WITHSCORES").Items.Reverse()),
            "hash" => Add("HSET", Ask(database, "HGETALL", key).Items).SelectMany(set => FieldTimes(database, set).Prepend(set)),
            "stream" => StreamCommands(database, key),
            var type => throw new ReplayException($"{Words.Key(key)} has the type {type}, which cannot be copied singly"),
        };

        IEnumerable<List<string>> Add(string command, IEnumerable<Response> items) =>
            Texts(items).Chunk(500).Select(words => (List<string>)[command, key, .. words]);
    }

    private IEnumerable<List<string>> FieldTimes(int database, List<string> set)
    {
        string[] fields = [.. set.Skip(2).Where((_, index) => index % 2 == 0)];
        // A server without the command returns no times.
        return fields
            .Zip(
                _source
                    .Query(database, [(["HPEXPIRETIME", set[1], "FIELDS", $"{fields.Length}", .. fields], Verbatim.All)])[0]
                    .Items
            )
            .Where(pair => pair.Second.Number != -1)
            .Select(pair =>
                (List<string>)["HPEXPIREAT", set[1], $"{Math.Max(1, pair.Second.Number)}", "FIELDS", "1", pair.First]
            );
    }

    // In the order of a rewritten append-only file, which StreamGroups expects.
    private IEnumerable<List<string>> StreamCommands(int database, string key)
    {
        Response stream = Ask(database, "XINFO", "STREAM", key, "FULL", "COUNT", "0");
        bool hasCounters = stream["entries-added"].Text is not null;
        if (stream["entries"].Items.Length == 0)
            yield return ["XADD", key, "MAXLEN", "0", "0-1", "x", "y"];
        foreach (Response entry in stream["entries"].Items)
            yield return ["XADD", key, entry[0].Text!, .. Texts(entry[1].Items)];
        string[] counters = hasCounters
            ? ["ENTRIESADDED", stream["entries-added"].Text!, "MAXDELETEDID", stream["max-deleted-entry-id"].Text!]
            : [];
        yield return ["XSETID", key, stream["last-generated-id"].Text!, .. counters];
        foreach (Response group in stream["groups"].Items)
        {
            string name = group["name"].Text!;
            counters = hasCounters ? ["ENTRIESREAD", group["entries-read"].Text ?? "-1"] : [];
            yield return ["XGROUP", "CREATE", key, name, group["last-delivered-id"].Text!, .. counters];
            foreach (Response consumer in group["consumers"].Items)
                yield return ["XGROUP", "CREATECONSUMER", key, name, consumer["name"].Text!];
            foreach (Response entry in group["pending"].Items)
                yield return
                [
                    "XCLAIM",
                    key,
                    name,
                    entry[1].Text ?? "",
                    "0",
                    entry[0].Text!,
                    "TIME",
                    entry[2].Text!,
                    "RETRYCOUNT",
                    entry[3].Text!,
                    "JUSTID",
                    "FORCE",
                ];
        }
    }
}
