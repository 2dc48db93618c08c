using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>Names the keys that commands have changed in a server without clients.</summary>
internal static class StrayWrites
{
    /// <summary>The names that its tracker has collected, or null if they are unknown.</summary>
    public static IReadOnlyCollection<string>? TakeNames(Server server)
    {
        // A tracker whose packets no longer arrive would block the supervising process.
        bool isAlive = string.Concat(server.Try("CLIENT", "LIST").Values)
            .Split('\n')
            .Select(line => line.Split(' '))
            .Any(fields =>
                fields.Contains("name=vmproxy-tracker") && fields.Any(field => field is "idle=0" or "idle=1" or "idle=2")
            );
        using var changes = new Changes(server);
        return isAlive ? changes.Take() : null;
    }

    public static List<string> Describe(Server server, ServerRecord before, ServerRecord now, IReadOnlyCollection<string> names)
    {
        if (now.WritesSince(before) is not [_, ..] commands)
            return [];
        // Tracking also reports what expires or is evicted, so a key that is gone counts only if nothing else explains it.
        bool haveFieldsExpired = now.RemovedFields != before.RemovedFields;
        long removed = now.RemovedKeys - before.RemovedKeys;
        List<string> present =
        [
            .. from db in server.Info.Databases
            from batch in names.Chunk(1000)
            from key in batch.Zip(server.Query(db.Number, [.. batch.Select(name => (new[] { "TYPE", name }, Verbatim.None))]))
            where key.Second.Text != Summary.Absent && !(haveFieldsExpired && key.Second.Text == "hash")
            select key.First,
        ];
        List<string> changed = [.. removed == 0 && !haveFieldsExpired ? names : present.Distinct()];
        List<string> found = changed.ConvertAll(name => $"key {Words.Key(name)}");
        if (changed.Count == 0 || names.Count - changed.Count > removed)
            found.Add($"data changed by {string.Join(", ", commands.Order(StringComparer.Ordinal))}");
        return found;
    }
}
