using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>What the verifier asks both servers beyond single keys.</summary>
internal sealed class Keyspace(ServerPair servers) : IDisposable
{
    /// <summary>The obstacle that the operator has asked for.</summary>
    public const string TurnedOff = "REDIS_VERIFY is off";

    private const long AllowancePerMillisecond = 25;

    private readonly Server _source = servers.Source;
    private readonly Server _target = servers.Target;
    private readonly HashSet<string> _notes = [];

    public Changes SourceChanges { get; } = new(servers.Source);

    public Changes TargetChanges { get; } = new(servers.Target);

    public string LedgerFile => LedgerOf(servers.Options);

    /// <summary>How many small elements of large keys the pause may read. That takes about a twentieth of its limit.</summary>
    public long Allowance => AllowanceOf(servers);

    public long KeyCount => _source.Info.Databases.Sum(db => db.Parts.Number("keys"));

    /// <summary>Those that have keys in either server.</summary>
    public List<int> Databases => [.. _source.Info.Databases.Concat(_target.Info.Databases).Select(db => db.Number).Distinct()];

    /// <summary>Null if all keys can be compared, otherwise the reason.</summary>
    public static string? FindObstacle(ServerPair servers) =>
        Variables.Verify.Text(servers.Hook) == "off" ? TurnedOff
        : new[] { servers.Source, servers.Target }.FirstOrDefault(server => !server.Try("SCAN", "0", "COUNT", "1").IsOk)
            is Server refusing
            ? $"{refusing.Label} refuses SCAN"
        : null;

    public static string LedgerOf(Options options) => options.Work($"ledger-{options.Cutover.Id}");

    /// <summary>Null if the server refuses to list them.</summary>
    public static List<(string Name, string? Code)>? Libraries(Server server) =>
        server.Info.Series < 700 ? []
        : server.Query(0, [(["FUNCTION", "LIST", "WITHCODE"], Verbatim.None)]) is [{ Error: null } list]
            ? [.. list.Items.Select(library => (library["library_name"].Text ?? "", library["library_code"].Text))]
        : null;

    public static long AllowanceOf(ServerPair servers) => AllowancePerMillisecond * servers.MaxPause;

    /// <summary>Null if reading that many small elements takes at most about half of the pause.</summary>
    public static string? RefuseScan(long cost, long maxPause) =>
        cost / (10 * AllowancePerMillisecond) is var needed && needed > maxPause
            ? "The pause would have to compare all keys, because of a flush, SWAPDB, a restart, too many writes, or writes that "
                + $"cannot be replayed. Switch at a quiet time, use a {FrontEnd.Current.PauseOption} above {needed} ms, "
                + "or set REDIS_VERIFY to off."
            : null;

    public static long BytesPerSecond(Hook hook) => (long)Variables.VerifyRate.Number(hook) << 20;

    public static Evidence NothingCompared(string reason, string method = "key counts") =>
        new(method, 0, 0, 0, 0) { NotCompared = [$"all keys: {reason}"] };

    public void Refresh()
    {
        _source.Refresh();
        _target.Refresh();
    }

    /// <summary>For a pause without results. False if the data is large, and no attempt could track its changes.</summary>
    /// <exception cref="HookException">It must, but the pause is too short.</exception>
    public bool MustScanInPause()
    {
        long cost = 5 * KeyCount + _source.Info.Number("used_memory_dataset") / 200;
        if (cost <= Allowance)
            return true;
        if (!CanTrack())
            return false;
        return RefuseScan(cost, servers.MaxPause) is string refusal ? throw new HookException(refusal) : true;
    }

    /// <summary>An empty ledger for the present moment.</summary>
    public Ledger NewLedger()
    {
        (var source, var target) = (SourceChanges.Counters(), TargetChanges.Counters());
        return new()
        {
            Epoch = $"{servers.Runs} {source.Swaps} / {target.Swaps}",
            GroupCounters = $"{source.Groups} / {target.Groups}",
        };
    }

    /// <summary>All keys of the source in batches, and then those that only the target has.</summary>
    public IEnumerable<List<Key>> Scan()
    {
        foreach (int database in Databases)
        {
            foreach (List<string> names in _source.Scan(database))
                yield return names.ConvertAll(name => new Key(database, name));
            foreach (List<string> names in _target.Scan(database))
            {
                Response[] exists = _source.Query(database, names.ConvertAll(name => (new[] { "EXISTS", name }, Verbatim.None)));
                yield return [.. names.Where((_, index) => exists[index].Number == 0).Select(name => new Key(database, name))];
            }
        }
    }

    /// <summary>The libraries whose code differs.</summary>
    public List<string> CompareFunctions()
    {
        if (Libraries(_source) is not { } source || Libraries(_target) is not { } target)
        {
            _notes.Add("functions: a server refuses FUNCTION LIST");
            return [];
        }
        return [.. source.Except(target).Concat(target.Except(source)).Select(library => library.Name).Distinct()];
    }

    /// <summary>Compares the numbers of the keys that cannot expire. Returns null if they agree.</summary>
    public string? CompareCounts(long tolerance)
    {
        Refresh();
        return (
            from database in Databases
            let source = Lasting(_source, database)
            let target = Lasting(_target, database)
            where Math.Abs(source - target ?? 0) > tolerance
            select $"db{database}: the key counts differ, {target} instead of {source} without an expiry time"
        ).FirstOrDefault();

        // A hash also disappears with its last field.
        static long? Lasting(Server server, int database) =>
            server.Info.Databases.FirstOrDefault(db => db.Number == database).Parts is not Info keys ? 0
            : keys.Has("subexpiry") || keys.Has("keys_with_volatile_items") ? null
            : keys.Number("keys") - keys.Number("expires");
    }

    /// <summary>Reports the evidence, and stops the switch if it has differences.</summary>
    public void Conclude(Evidence evidence)
    {
        if (KeyComparer.HasRelativeTimes(servers))
            _notes.Add($"expiry times within {KeyComparer.ToleranceSeconds(servers)} s: Redis 6.2 replicates relative TTLs");
        _notes.UnionWith(ModuleObjects(_source).Concat(ModuleObjects(_target)));
        GuestEvidence.Report(servers.Options, evidence with { NotCompared = [.. _notes, .. evidence.NotCompared] });
        if (evidence.Differences.Count > 0)
            throw new HookException(
                $"The copy in {_target.Label} differs from {_source.Label}: {string.Join("; ", evidence.Differences.Take(3))}"
                    + $"{(evidence.Differences.Count > 3 ? $"; and {evidence.Differences.Count - 3} more" : "")}. "
                    + "The next attempt copies all data again."
            );
    }

    public void Dispose()
    {
        SourceChanges.Dispose();
        TargetChanges.Dispose();
    }

    // Modules can keep data outside of keys. Of those that come with Redis, only search does.
    private static IEnumerable<string> ModuleObjects(Server server)
    {
        foreach (string module in server.Info.Modules)
        {
            if (module == "search" && server.Try("FT._LIST") is { IsOk: true } indexes)
            {
                foreach (string index in indexes.Values)
                    yield return $"search index {Words.Key(index)}: only its keys are compared";
            }
            else if (module == "search" || !(module == "vectorset" || Info.BundledModules.Contains(module)))
                yield return $"module {module}: its data outside of keys cannot be read";
        }
    }

    private bool CanTrack()
    {
        try
        {
            SourceChanges.Start();
            TargetChanges.Start();
            return servers.Options.Own.IsSupervised;
        }
        catch (HookException)
        {
            return false;
        }
    }
}
