namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>Written blocks in bounded memory. When the set is full, its largest file counts as written entirely.</summary>
internal sealed class WriteSet(HashSet<BlockWrite> writes, int capacity = 200_000)
{
    private int _limit;

    public IReadOnlyCollection<BlockWrite> Writes => writes;

    public void Add(BlockWrite write)
    {
        if (writes.Contains(Whole(write)) || !writes.Add(write) || writes.Count <= Math.Max(capacity, _limit))
            return;
        BlockWrite largest = writes.CountBy(Whole).MaxBy(file => file.Value).Key;
        writes.RemoveWhere(other => Whole(other) == largest);
        writes.Add(largest);
        // Among many small files, merging one frees too little to repeat it for every write.
        _limit = writes.Count + capacity / 10;
    }

    public void Remove(Predicate<BlockWrite> match) => writes.RemoveWhere(match);

    private static BlockWrite Whole(BlockWrite write) => write with { Block = BlockWrite.All };
}
