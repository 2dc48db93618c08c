using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Verifies a copy. The source of a shadow keeps changing, so there the two servers are never equal.</summary>
internal sealed class KeyComparison(ServerPair servers, ICopyMethod method)
{
    private readonly Server _source = servers.Source;
    private readonly Server _target = servers.Target;

    /// <summary>A full cache can evict keys even without clients, so a difference counts only if it persists.</summary>
    public void CatchUpAndCount()
    {
        for (int attempt = 0; attempt < 3; attempt++)
        {
            Info before = servers.IsShadow ? _source.Refresh() : _source.Info;
            method.CatchUp();
            if (servers.IsShadow ? IsWithinChanges(before, _source.Refresh()) : Describe(_source) == Describe(_target))
                return;
        }
        throw new HookException(
            $"The key counts differ: {Describe(_source)} in {_source.Label}, but {Describe(_target)} in {_target.Label}."
        );
    }

    public void CompareNames()
    {
        servers.Hook.Progress(0.95, "comparing the keys");
        foreach ((int database, _) in _source.Refresh().Databases)
        {
            List<string> suspects =
            [
                .. _source.Scan(database).SelectMany(keys => Filter(_target, database, keys, exists: false)),
            ];
            // Such a key may have been deleted a moment ago, and even created again. It counts as lost only if, many times in a
            // row, the source has it and the target lacks it after catching up.
            for (int round = 0; round < 30 && suspects.Count > 0; round++)
            {
                suspects = Filter(_source, database, round < 3 ? suspects : suspects.Take(1000), exists: true);
                method.CatchUp();
                suspects = Filter(_target, database, suspects, exists: false);
            }
            if (suspects is [string lost, ..])
                throw new HookException(
                    $"Keys of database {database} are missing in {_target.Label}, such as {Words.Key(lost)}."
                );
        }
    }

    private static List<string> Filter(Server server, int database, IEnumerable<string> keys, bool exists) =>
        [
            .. keys.Chunk(1000)
                .SelectMany(batch => batch.Zip(server.CallAll(database, batch.Select(key => new[] { "EXISTS", key }))))
                .Where(pair => pair.Second[0] == (exists ? "1" : "0"))
                .Select(pair => pair.First),
        ];

    // The other keys can expire at any moment.
    private static IEnumerable<(int Database, long Keys)> Lasting(Info info) =>
        info
            .Databases.Select(db => (db.Number, Keys: db.Parts.Number("keys") - db.Parts.Number("expires")))
            .Where(db => db.Keys > 0);

    private static string Describe(Server server) =>
        string.Join(' ', Lasting(server.Info).Select(db => $"db{db.Database}={db.Keys}").DefaultIfEmpty("none"));

    private bool IsWithinChanges(Info before, Info after)
    {
        static long Changes(Info info) =>
            info.Number("rdb_changes_since_last_save")
            + info.Number("evicted_keys")
            + info.Number("expired_subkeys")
            + info.Number("expired_fields");
        // A save resets that counter.
        static string Saves(Info info) => $"{info["rdb_last_save_time"]} {info["rdb_saves"]} {info["rdb_bgsave_in_progress"]}";

        long difference = Lasting(before).Sum(db => db.Keys) - Lasting(_target.Info).Sum(db => db.Keys);
        return Saves(before) != Saves(after) || Math.Abs(difference) <= Changes(after) - Changes(before);
    }
}
