using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>Compares keys once. Small ones share round trips, and large ones are read in pieces.</summary>
/// <param name="servers">Their INFO must be recent.</param>
/// <param name="isPostponed">Whether a logical copy has yet to restore the target's expiry times.</param>
internal sealed class KeyComparer(ServerPair servers, bool isPostponed)
{
    private const int UsualLagSeconds = 60;
    private const int KeysPerBatch = 500;
    private const int BytesPerBatch = 1 << 20;

    // A value that clients toggle looks unchanged this often in a row once in a million million times.
    private const int Rechecks = 20;

    private readonly KeyReader _source = new(servers.Source, isPostponed, !servers.Source.Info.IsPrimary);
    private readonly KeyReader _target = new(servers.Target, isPostponed, !servers.Source.Info.IsPrimary);
    private readonly long _tolerance = 1000 * ToleranceSeconds(servers);

    /// <summary>Whether the source still has clients.</summary>
    public bool IsLive { get; init; }

    /// <summary>Makes the target apply all writes so far. Without it, nothing is <see cref="Verdict.Different"/>.</summary>
    public Action? CatchUp { get; init; }

    /// <summary>Gets the bytes of each read.</summary>
    public Action<long> OnRead { get; init; } = _ => { };

    /// <summary>Decides whether a large key is read completely, given the cost.</summary>
    public Func<Key, long, bool> MayReadAll { get; init; } = (_, _) => true;

    public static bool HasRelativeTimes(ServerPair servers) =>
        Math.Min(servers.Source.Info.Series, servers.Target.Info.Series) < 700;

    /// <summary>Redis 6.2 replicates TTLs instead of times, so the copy's lag is added to them.</summary>
    public static long ToleranceSeconds(ServerPair servers) =>
        HasRelativeTimes(servers) ? UsualLagSeconds + Replication.LongestSyncSeconds(servers.Options) : 0;

    /// <summary>Returns null if the summaries agree.</summary>
    /// <param name="source">The source's.</param>
    /// <param name="target">The target's.</param>
    /// <param name="tolerance">For expiry times, in milliseconds. A long lag explains only later ones.</param>
    /// <param name="hasFieldTtls">If so, HLEN and TYPE still count fields that have expired.</param>
    public static Outcome? FindDifference(Summary source, Summary target, long tolerance, bool hasFieldTtls)
    {
        bool isFading = hasFieldTtls && (source.Type, target.Type) is ("hash" or Summary.Absent, "hash" or Summary.Absent);
        if (source.Type != target.Type)
            return isFading
                ? null
                : new(
                    Verdict.Unequal,
                    source.Type == Summary.Absent ? "extra"
                        : target.Type == Summary.Absent ? "missing"
                        : $"type {target.Type} instead of {source.Type}"
                );
        long delay = target.Expiry - source.Expiry;
        if (source.Expiry < 0 != target.Expiry < 0 || delay > tolerance || -delay > Math.Min(tolerance, 1000 * UsualLagSeconds))
            return new(Verdict.Unequal, $"expiry time {target.Expiry} instead of {source.Expiry}");
        if (!isFading && source.Value?.Length != target.Value?.Length)
            return new(Verdict.Unequal, $"length {target.Value?.Length} instead of {source.Value?.Length}");
        if (source.LastId != target.LastId)
            return new(Verdict.OtherGroups, $"last id {target.LastId} instead of {source.LastId}");
        if ((source.EntriesAdded ?? target.EntriesAdded) != (target.EntriesAdded ?? source.EntriesAdded))
            return new(Verdict.OtherGroups, $"{target.EntriesAdded} entries added instead of {source.EntriesAdded}");
        return source.Groups == target.Groups ? null : new(Verdict.OtherGroups, "other consumer groups");
    }

    public IEnumerable<(Key Key, Outcome Outcome)> Compare(IEnumerable<Key> keys, Depth depth) =>
        from database in keys.GroupBy(key => key.Database)
        from batch in database.Chunk(KeysPerBatch)
        from result in batch.Zip(CompareBatch(database.Key, Array.ConvertAll(batch, key => key.Name), depth))
        select result;

    private static (T Source, T Target) Both<T>(int reads, Func<T> source, Func<T> target)
    {
        // A thread costs more than a few reads.
        if (reads < 50)
            return (source(), target());
        (T Source, T Target) results = default;
        Concurrently.Run(() => results.Source = source(), () => results.Target = target());
        return results;
    }

    private static bool AreEqual(Content source, Content target) =>
        source.Elements.SequenceEqual(target.Elements) || source.Elements.ToHashSet().SetEquals(target.Elements);

    private static Outcome Mismatch(Part part, Verdict verdict, string element) =>
        part.Type switch
        {
            Part.Pending => new(Verdict.OtherGroups, $"pending entry {element} of the group {Words.Key(part.Group)}"),
            "string" => new(verdict, "other value"),
            _ => new(verdict, $"element {Words.Key(element)}"),
        };

    private Outcome[] CompareBatch(int database, string[] keys, Depth depth)
    {
        var scope = new Scope(database, _source.HasFieldTtls(database) || _target.HasFieldTtls(database));
        (Summary[] sources, Summary[] targets) = Both(
            keys.Length,
            () => _source.Summarize(database, keys),
            () => _target.Summarize(database, keys)
        );
        var outcomes = new Outcome[keys.Length];
        List<(int Index, Piece Piece)> first = [];
        List<(int Index, Part Part)> piecewise = [];
        for (int index = 0; index < keys.Length; index++)
        {
            (Summary source, Summary target) = (sources[index], targets[index]);
            outcomes[index] = FindDifference(source, target, _tolerance, scope.HasFieldTtls) ?? default;
            if (!outcomes[index].IsMismatch && source.Type != Summary.Absent && source.Value is null)
                outcomes[index] = new(Verdict.Unreadable, $"the values of the type {source.Type} cannot be read");
            // The lengths of a busy key rarely agree, but most of its elements can be compared all the same.
            if (
                outcomes[index].Verdict == Verdict.Unequal
                && !(IsLive && source.Type == target.Type && source.Value?.IsLarge == true)
            )
                continue;
            Part? value = depth == Depth.Elements ? source.Value ?? target.Value : null;
            foreach (Part part in value is null ? source.Pending : source.Pending.Prepend(value))
            {
                if (!part.IsLarge)
                    first.Add((index, new(part)));
                else if (MayReadAll(new(database, part.Key), part.Cost))
                    piecewise.Add((index, part));
                else
                {
                    Add(index, new(Verdict.Sampled));
                    if (part.Type is "list" or "stream")
                        first.AddRange((index, new(part)), (index, new(part, Part.End)));
                }
            }
        }
        foreach ((int index, Part part, bool isComplete, string? element) in CompareFirst(scope, first))
        {
            if (!isComplete && !part.IsLarge)
                piecewise.Add((index, part));
            else if (element is not null)
                Add(index, Mismatch(part, Verdict.Unequal, element));
        }
        foreach ((int index, Part part) in piecewise)
        {
            // With equal lengths, the target has no further element.
            bool needsBoth = part.Type == "hash" && scope.HasFieldTtls;
            if (
                (FindElement(scope, part, _source, _target) ?? (needsBoth ? FindElement(scope, part, _target, _source) : null))
                is string element
            )
                Add(index, Mismatch(part, CatchUp is null ? Verdict.Unequal : Verdict.Different, element));
        }
        return [.. keys.Select((key, index) => Describe(key, outcomes[index], sources[index], targets[index]))];

        void Add(int index, Outcome outcome) =>
            outcomes[index] = outcome.Verdict > outcomes[index].Verdict ? outcome : outcomes[index];
    }

    private Outcome Describe(string key, Outcome outcome, Summary source, Summary target)
    {
        if ((_source.Refused.GetValueOrDefault(key) ?? _target.Refused.GetValueOrDefault(key)) is string refusal)
            return new(Verdict.Unreadable, refusal) { IsInSource = true };
        return outcome with
        {
            IsStream = source.Type == "stream",
            IsLarge = source.Value?.IsLarge == true || source.Pending.Exists(part => part.IsLarge),
            IsInSource = source.Type != Summary.Absent,
            IsInTarget = target.Type != Summary.Absent,
            HasExpiry = source.Expiry >= 0 || target.Expiry >= 0,
            Bytes = key.Length + (source.Value?.Bytes ?? 0),
            Cost = (source.Value?.Cost ?? 1) + source.Pending.Sum(part => part.Cost),
            Postponed = _target.Postponed.TryGetValue(key, out Depth later) ? later : null,
        };
    }

    // Reads the same piece from both servers.
    private IEnumerable<(int Index, Part Part, bool IsComplete, string? Element)> CompareFirst(
        Scope scope,
        List<(int Index, Piece Piece)> all
    )
    {
        for (int start = 0; start < all.Count; )
        {
            (int end, long bytes) = (start, 0);
            while (end < all.Count && bytes < BytesPerBatch)
                bytes += all[end++].Piece.Part.PieceBytes;
            List<Piece> pieces = all[start..end].ConvertAll(entry => entry.Piece);
            (Content[] sources, Content[] targets) = Both(
                pieces.Count,
                () => _source.Read(scope.Database, pieces, scope.HasFieldTtls),
                () => _target.Read(scope.Database, pieces, scope.HasFieldTtls)
            );
            OnRead(bytes);
            foreach ((Content source, Content target) in sources.Zip(targets))
            {
                string? element = AreEqual(source, target)
                    ? null
                    : source.Elements.Except(target.Elements).Concat(target.Elements.Except(source.Elements)).First().Name;
                yield return (all[start].Index, all[start++].Piece.Part, source.Next is null && target.Next is null, element);
            }
        }
    }

    // Returns an element of one server that the other lacks or has with another value.
    private string? FindElement(Scope scope, Part part, KeyReader from, KeyReader to)
    {
        // Clients might add elements faster than they are read. They make the key one to compare again.
        long left = IsLive ? 2 * part.Length + part.PieceLength : long.MaxValue;
        for (string? cursor = Part.Start; cursor is not null && left > 0; )
        {
            Content content = from.Read(scope.Database, new Piece(part, cursor), scope.HasFieldTtls);
            List<Element> suspects = [.. content.Elements.Except(Lookup(to, content.Elements))];
            // Without clients, an element can still expire between two reads.
            for (int round = 0; round < (CatchUp is null ? 1 : Rechecks) && suspects.Count > 0; round++)
            {
                CatchUp?.Invoke();
                suspects = [.. suspects.Except(Lookup(to, suspects))];
                suspects = [.. suspects.Intersect(Lookup(from, suspects))];
            }
            if (suspects.Count > 0)
                return suspects[0].Name;
            OnRead(part.PieceBytes);
            (cursor, left) = (content.Next, left - content.Elements.Count);

            List<Element> Lookup(KeyReader reader, List<Element> elements) =>
                elements.Count == 0
                    ? []
                    : reader
                        .Read(
                            scope.Database,
                            new Piece(part, cursor!, elements.ConvertAll(element => element.Name)),
                            scope.HasFieldTtls
                        )
                        .Elements;
        }
        return null;
    }

    private readonly record struct Scope(int Database, bool HasFieldTtls);
}
