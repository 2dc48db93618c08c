using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Copies the source's files with the server's own tool. It runs in the guest of a newer target.</summary>
internal abstract class PhysicalCopy(ServerPair servers)
{
    /// <summary>The free space that a copy leaves, because the source may be on the same disk.</summary>
    public const long Reserve = 128 << 20;

    protected static readonly string DiskFull =
        $"The disk is nearly full. Free some space, or grant another disk with {FrontEnd.Current.GrantFolder}.";
    private const string Layout = "SELECT CONCAT(@@innodb_page_size, @@innodb_data_file_path)";

    /// <summary>The bytes of the source's tablespaces, with their free pages.</summary>
    public long Size => long.Parse(servers.Source.Value(SizeQuery), CultureInfo.InvariantCulture);

    protected ServerPair Pair => servers;

    protected bool HasSameLayout => servers.Source.Value(Layout) == servers.Target.Value(Layout);

    protected abstract string SizeQuery { get; }

    public static PhysicalCopy For(ServerPair servers) =>
        servers.Dialect.Choose<PhysicalCopy>(() => new CloneCopy(servers), () => new Backup(servers));

    /// <summary>Why the copy must be logical, or null.</summary>
    /// <exception cref="HookException">The operator has asked for a physical upgrade, which is not possible.</exception>
    public string? FindObstacle() =>
        CloneFacts.FindObstacle(Options.CopyMethod.Text(servers.Hook), servers.Cutover.IsForward, Observe);

    public abstract void Run(DataExchange exchange, Launcher launcher, Hook progress, CancellationToken killed);

    /// <summary>Whether a clone can go on for two more intervals, each of which adds that many bytes.</summary>
    public static bool HasSpace(long free, long added) => free >= Reserve + 2 * added;

    protected static void AssertSpace(string folder, long added)
    {
        if (!HasSpace(Files.FreeBytes(folder), added))
            throw new HookException(DiskFull);
    }

    protected abstract CloneFacts Observe();
}
