using System.Collections.Concurrent;

namespace VersionManager.ServerCases.Redis;

/// <summary>The seeds from VM_SEED and VM_SEED_COUNT. Those of a group share one run, which its first test starts.</summary>
/// <param name="defaultCount">The number of seeds without VM_SEED_COUNT.</param>
/// <param name="size">The number of seeds in a whole group.</param>
/// <param name="run">Takes a group's number and its seeds, and returns what happened.</param>
public sealed class SeedGroups<T>(int defaultCount, int size, Func<int, int[], Task<T>> run)
{
    private readonly ConcurrentDictionary<int, Lazy<Task<T>>> _runs = [];

    public int[] Seeds { get; } = SeedRange.Of(defaultCount);

    /// <summary>The first seed of each group.</summary>
    public IEnumerable<int> FirstSeeds => Seeds.DistinctBy(GroupOf);

    public Task<T> ResultOfAsync(int seed) =>
        _runs.GetOrAdd(GroupOf(seed), group => new(() => run(group, [.. Seeds.Where(each => GroupOf(each) == group)]))).Value;

    private int GroupOf(int seed) => (seed - 1) / size;
}
