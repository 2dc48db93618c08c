using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>
/// Compares all keys while clients write to the source. A key stays open until it is found equal, and opens again when either
/// server changes it. A mismatch is a difference only if the target had caught up and the source has not changed the key.
/// </summary>
/// <param name="servers">The target has a complete copy.</param>
/// <param name="method">Null for a replica, whose lag is unknown. Only the pause then finds differences.</param>
/// <param name="isPostponed">Whether the copy is a logical one.</param>
internal sealed class LiveComparison(ServerPair servers, ICopyMethod? method, bool isPostponed) : IDisposable
{
    private const int Rounds = 12;
    private const int Strikes = 3;
    private const int PassesOverLargeKey = 3;
    private const int OpenKeysPerRound = 20_000;
    private const int MostOpenKeys = 300_000;
    private const int MostDifferences = 1000;

    private readonly Keyspace _keyspace = new(servers);
    private readonly HashSet<string> _written = [];
    private readonly Dictionary<Key, (Outcome Outcome, int Strikes)> _mismatches = [];
    private readonly Dictionary<Key, int> _passes = [];
    private readonly Stopwatch _sinceCatchUp = Stopwatch.StartNew();
    private Ledger _ledger = new();
    private string? _untracked;

    // No pause follows that would compare the rest, or repair anything.
    private bool IsConclusive => servers.IsShadow || servers.Hook.ComparesEverything;

    private IEnumerable<KeyValuePair<Key, (Outcome Outcome, int Strikes)>> Differences =>
        _mismatches.Where(entry => entry.Value.Strikes >= Strikes);

    /// <summary>Returns false if a flush, a restart or the loss of the copy has made the results void.</summary>
    /// <param name="othersAreBusy">Whether the pause must wait for other members, so that this one should keep up.</param>
    public bool TryCompareAll(Func<bool> othersAreBusy) =>
        Attempt(() =>
        {
            Start();
            Scan();
            Settle();
            while (othersAreBusy())
            {
                Thread.Sleep(50);
                Settle();
            }
        });

    /// <summary>For the end of a shadow's copy. Returns false if there are no valid results to continue from.</summary>
    public bool TryCompareChanges()
    {
        if (Ledger.Take(_keyspace.LedgerFile) is not Ledger saved)
            return false;
        _ledger = saved;
        return Attempt(() =>
        {
            if (_keyspace.NewLedger().GroupCounters != saved.GroupCounters)
                Array.ForEach([.. saved.Streams], key => saved.Open.TryAdd(key, false));
            Settle();
        });
    }

    /// <summary>Reports the results, and leaves the open keys for the pause, which also repairs what it can.</summary>
    public void Conclude(params IEnumerable<string> otherDifferences)
    {
        bool stops =
            IsConclusive
            || !KeyRepair.IsFeasible([.. Differences.Select(entry => entry.Value.Outcome.Cost)], _keyspace.Allowance);
        Evidence evidence = _ledger.Summarize(
            _keyspace.Databases.Count,
            _mismatches.ToDictionary(
                entry => entry.Key,
                entry => stops && entry.Value.Strikes >= Strikes ? entry.Value.Outcome : entry.Value.Outcome with { Detail = "" }
            ),
            IsConclusive ? _untracked ?? "clients wrote it during every comparison" : "left for the pause"
        );
        _keyspace.Conclude(
            stops
                ? evidence with
                {
                    Differences =
                    [
                        .. Differences.Select(entry => $"{entry.Key}: {entry.Value.Outcome.Detail}"),
                        .. IsConclusive ? DifferentFunctions() : [],
                        .. otherDifferences,
                    ],
                }
                : evidence
        );
        foreach ((Key key, _) in Differences)
            _ledger.Open[key] = false;
        _ledger.Save(_keyspace.LedgerFile);
    }

    public void Dispose() => _keyspace.Dispose();

    private static bool Attempt(Action compare)
    {
        try
        {
            compare();
            return true;
        }
        catch (VoidResultsException)
        {
            return false;
        }
    }

    // A client may just have loaded one.
    private IEnumerable<string> DifferentFunctions()
    {
        List<string> names = _keyspace.CompareFunctions();
        for (int round = 0; round < Strikes && names.Count > 0; round++)
            names = method!.Advance() ? [.. names.Intersect(_keyspace.CompareFunctions())] : [];
        return names.Select(name => $"function library {name}");
    }

    private void Start()
    {
        File.Delete(_keyspace.LedgerFile);
        try
        {
            _keyspace.SourceChanges.Start();
            _keyspace.TargetChanges.Start();
        }
        catch (HookException error)
        {
            _untracked = error.Message;
        }
        _keyspace.Refresh();
        _ledger = _keyspace.NewLedger();
        CatchUp();
    }

    private void Scan()
    {
        (long total, long limit) = (Math.Max(1, _keyspace.KeyCount), Keyspace.BytesPerSecond(servers.Hook));
        (var clock, long read, long reported) = (Stopwatch.StartNew(), 0L, -1L);
        KeyComparer comparer = NewComparer(bytes =>
        {
            read += bytes;
            do
            {
                Thread.Sleep(limit == 0 ? 0 : (int)Math.Clamp(1000 * read / limit - clock.ElapsedMilliseconds, 0, 100));
                KeepUp();
                if (reported == (reported = clock.ElapsedMilliseconds / 1000))
                    continue;
                servers.Hook.Progress(
                    0.9 + 0.09 * Math.Min(1, _ledger.Keys / (double)total),
                    $"comparing the keys: {_ledger.Keys} of {total}, {CopyMeter.Size(read)}"
                );
            } while (limit > 0 && 1000 * read / limit > clock.ElapsedMilliseconds);
        });
        int leftOpen = 0;
        foreach (List<Key> batch in _keyspace.Scan())
        {
            foreach ((Key key, Outcome outcome) in comparer.Compare(batch, Depth.Elements))
            {
                _ledger.Count(outcome);
                Note(key, outcome, isScan: true);
            }
            KeepUp();
            if (_ledger.Open.Count <= leftOpen + OpenKeysPerRound)
                continue;
            Round();
            leftOpen = _ledger.Open.Count;
        }
    }

    // Repeats until the open keys are gone or no longer get fewer, and each mismatch is explained or confirmed.
    private void Settle()
    {
        for ((int round, int previous) = (1, int.MaxValue); round <= Rounds; round++)
        {
            int count = Round();
            bool isUndecided = _mismatches.Values.Any(entry => entry.Strikes < Strikes && (entry.Strikes > 0 || IsConclusive));
            if (count == 0 || (count >= previous && !isUndecided))
                return;
            previous = count;
        }
    }

    // Returns the number of keys that it has compared.
    private int Round()
    {
        TakeSourceChanges();
        _written.Clear();
        Ledger before = _keyspace.NewLedger();
        CatchUp();
        // Reading a large key again and again would only let the others pile up.
        Dictionary<Key, bool> due = _ledger
            .Open.Where(entry => _mismatches.GetValueOrDefault(entry.Key).Strikes < Strikes)
            .Where(entry =>
                _passes.GetValueOrDefault(entry.Key) < PassesOverLargeKey || _mismatches.GetValueOrDefault(entry.Key).Strikes > 0
            )
            .ToDictionary();
        foreach (Key key in due.Keys)
            _ledger.Open.Remove(key);
        foreach ((Key key, Outcome outcome) in NewComparer(_ => KeepUp()).Compare(due.Keys, Depth.Elements))
            Note(key, outcome, isScan: false);
        TakeSourceChanges();
        Ledger after = _keyspace.NewLedger();
        if (after.Epoch != _ledger.Epoch)
            throw new VoidResultsException();
        Judge(due, areGroupsQuiet: before.GroupCounters == after.GroupCounters);
        return due.Count;
    }

    private void Judge(Dictionary<Key, bool> compared, bool areGroupsQuiet)
    {
        foreach ((Key key, bool wasWritten) in compared.Where(entry => _mismatches.ContainsKey(entry.Key)))
        {
            (Outcome outcome, int strikes) = _mismatches[key];
            bool isExplained =
                method is null
                || _untracked is not null
                || _written.Contains(key.Name)
                || (outcome.Verdict == Verdict.OtherGroups && !areGroupsQuiet);
            _mismatches[key] = (outcome, isExplained ? 0 : strikes + 1);
            _ledger.Open[key] |= wasWritten || isExplained;
        }
        if (Differences.Skip(MostDifferences).Any())
            Conclude();
        if (_ledger.Open.Count <= MostOpenKeys)
            return;
        throw method is null
            ? new VoidResultsException()
            : new HookException(
                $"More than {MostOpenKeys} keys of {servers.Target.Label} differ, or change faster than they can be "
                    + "compared. Switch when there are fewer writes."
            );
    }

    private void Note(Key key, Outcome outcome, bool isScan)
    {
        _ledger.Note(key, outcome, isScan);
        if (outcome.IsLarge)
            _passes[key] = _passes.GetValueOrDefault(key) + 1;
        if (!outcome.IsMismatch)
        {
            _mismatches.Remove(key);
            return;
        }
        _mismatches[key] = (outcome, outcome.Verdict == Verdict.Different ? Strikes : _mismatches.GetValueOrDefault(key).Strikes);
        _ledger.Open.TryAdd(key, false);
    }

    private KeyComparer NewComparer(Action<long> onRead) =>
        new(servers, isPostponed)
        {
            IsLive = true,
            CatchUp = method is null ? null : CatchUp,
            OnRead = onRead,
        };

    private void KeepUp()
    {
        if (_sinceCatchUp.ElapsedMilliseconds < 250)
            return;
        TakeSourceChanges();
        CatchUp();
    }

    private void CatchUp()
    {
        if (method?.Advance() == false)
            throw new VoidResultsException();
        Take(_keyspace.TargetChanges, isSource: false);
        _sinceCatchUp.Restart();
    }

    private void TakeSourceChanges() => _written.UnionWith(Take(_keyspace.SourceChanges, isSource: true));

    private IReadOnlyCollection<string> Take(Changes changes, bool isSource)
    {
        IReadOnlyCollection<string> names = _untracked is not null ? [] : changes.Take() ?? throw new VoidResultsException();
        _keyspace.Refresh();
        _ledger.Reopen(names, _keyspace.Databases, isWritten: isSource);
        return names;
    }

    private sealed class VoidResultsException : Exception;
}
