using VersionManager.Kernel.Tools;

namespace VersionManager.DataPath.Rules;

/// <summary>Counts the packets that the kernel dropped because they missed the rule that ties them to their version.</summary>
/// <remarks>Each table counts in the elements of a set. A named counter would show in the listing by which a damaged table is
/// recognized.</remarks>
/// <param name="tools">Runs <c>nft</c>.</param>
/// <param name="hasIp6">Whether the node has tables for IPv6.</param>
internal sealed class UnversionedPackets(ToolRunner tools, bool hasIp6) : IDisposable
{
    /// <summary>The verdict that counts and drops a packet.</summary>
    public const string Drop = $"goto {Name}";

    /// <summary>What a table needs for <see cref="Drop"/>.</summary>
    public const string Declarations = $$"""
        set {{Name}} {
          type inet_proto
          counter
          elements = { 6, 17 }
        }
        chain {{Name}} {
          meta l4proto @{{Name}}
          drop
        }
        """;

    private const string Name = "unversioned";

    private readonly string[] _tables =
    [
        $"ip {NodeRuleScript.Table}",
        $"ip {GuardScript.Table}",
        .. hasIp6 ? new[] { $"ip6 {Ip6RuleScript.Table}", $"ip6 {Ip6RuleScript.GuardTable}" } : [],
    ];
    private readonly Dictionary<string, long> _previous = [];
    private readonly SemaphoreSlim _lock = new(1, 1);
    private long _collected;

    /// <summary>Whether the counters were last read more than a second ago.</summary>
    public bool IsStale => Environment.TickCount64 - Volatile.Read(ref _collected) > 1000;

    /// <summary>Returns how many packets were dropped since the previous call.</summary>
    public async Task<long> CollectAsync(CancellationToken cancellation)
    {
        long dropped = 0;
        await _lock.WaitAsync(cancellation);
        try
        {
            foreach (string table in _tables)
            {
                ToolResult listed = await tools.Nft.RunAsync($"list set {table} {Name}", NftFormat.Json, cancellation);
                if (!listed.Succeeded)
                    continue;
                long count = PacketsOf(listed.Output),
                    previous = _previous.GetValueOrDefault(table);
                // A table that was replaced counts from 0 again.
                dropped += count < previous ? count : count - previous;
                _previous[table] = count;
            }
        }
        catch (ToolException)
        {
            // nft's process exited. The next call starts another one and reads the remaining counters.
        }
        finally
        {
            Volatile.Write(ref _collected, Environment.TickCount64);
            _lock.Release();
        }
        return dropped;
    }

    /// <inheritdoc/>
    public void Dispose() => _lock.Dispose();

    private static long PacketsOf(string json) =>
        RuleCounter.Parse(json, element => element.GetProperty("counter").GetProperty("packets").GetInt64()).Sum();
}
