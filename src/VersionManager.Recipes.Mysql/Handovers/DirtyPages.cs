using System.Diagnostics;
using System.Globalization;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>The changed pages in the buffer pool. A stop writes them while clients wait.</summary>
internal static class DirtyPages
{
    private const long FewBytes = 32 << 20;

    // InnoDB flushes once a second. Without progress for longer, clients change pages as fast as the disk takes them.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2.5);

    // MariaDB's innodb_log_checkpoint_now would not return while clients write. Each limit comes before what it limits.
    private static readonly (string Name, decimal Value)[] Flushing =
    [
        ("innodb_io_capacity_max", 40_000),
        ("innodb_io_capacity", 20_000),
        ("innodb_max_dirty_pages_pct_lwm", 0.001m),
        ("innodb_max_dirty_pages_pct", 0.001m),
    ];

    public static long CountBytes(HostClient client) =>
        long.Parse(client.Rows("SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_bytes_dirty'")[0][1], CultureInfo.InvariantCulture);

    /// <summary>Has the server write them before the pause. It comes after the step that saves changed variables.</summary>
    public static Step Flush(Func<HostClient> connect) => new ServiceStep(null, () => Flush(connect()));

    private static void Flush(HostClient client)
    {
        long least = CountBytes(client);
        if (least < FewBytes)
            return;
        Dictionary<string, string> original = client.Globals([.. Flushing.Select(each => each.Name)]);
        try
        {
            client.Execute(Set(Flushing));
            for (var stalled = Stopwatch.StartNew(); least >= FewBytes && stalled.Elapsed < Patience; Thread.Sleep(100))
            {
                if (CountBytes(client) is var bytes && bytes > least - FewBytes / 4)
                    continue;
                least = bytes;
                stalled.Restart();
            }
        }
        finally
        {
            client.Execute(
                Set(
                    Flushing
                        .Reverse()
                        .Select(each => (each.Name, decimal.Parse(original[each.Name], CultureInfo.InvariantCulture)))
                )
            );
        }
    }

    private static string Set(IEnumerable<(string Name, decimal Value)> values) =>
        string.Concat(
            values.Select(each => string.Create(CultureInfo.InvariantCulture, $"SET GLOBAL {each.Name} = {each.Value};"))
        );
}
