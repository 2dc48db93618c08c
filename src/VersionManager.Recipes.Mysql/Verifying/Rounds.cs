using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Brings the ledger up to the end of the source's binary log, by comparing what has changed.</summary>
/// <param name="servers">The two versions.</param>
/// <param name="ledger">Is changed, but not saved.</param>
/// <param name="channel">The one by which the target gets the source's transactions.</param>
/// <param name="killed">Ends a wait.</param>
internal sealed class Rounds(ServerPair servers, Ledger ledger, Channel channel, CancellationToken killed)
{
    private const int RowsPerQuery = 1000;

    // A longer log takes more time than a follow hook has.
    private const long LongestLog = 1L << 30;

    private readonly string _folder = servers.SourceLogs;
    private readonly Dictionary<string, Digest> _compared = [];

    public Observer Source { get; } = new(servers.Source, servers.SourceState);

    public Observer Target { get; } = new(servers.Target, servers.TargetState);

    /// <summary>How much of each table these rounds have found equal.</summary>
    public IReadOnlyDictionary<string, Digest> Compared => _compared;

    /// <summary>Returns the snapshots for further comparisons, or null if the target has not caught up in time.</summary>
    public Snapshots? Begin(TimeSpan timeout)
    {
        killed.ThrowIfCancellationRequested();
        (ledger.ReversePosition, ledger.ReverseSeal) = (null, null);
        (LogPosition end, Dictionary<string, long> writes) = (null!, null!);
        Concurrently.Run(() => ledger.Reseal(Target.Seal()), () => (end, writes) = (Source.Committed(), Source.Writes()));
        if (!Reach(timeout))
            return null;
        ReadStatements(end, isLimited: timeout != TimeSpan.MaxValue);
        ReadCounters();
        ledger.CheckViewCalls(Target.CountViewCalls());
        if (!ledger.IsCatalogCompared)
            CompareCatalog(end);
        var snapshots = new Snapshots(servers, withRows => ReadSince(end, withRows));
        try
        {
            CompareChanges(snapshots, end, writes);
            return snapshots;
        }
        catch
        {
            snapshots.Dispose();
            throw;
        }
    }

    public void Record(TableState state, Verdict verdict, Digest digest)
    {
        if (verdict == Verdict.Different && !ledger.IsDifferent(state))
            ledger.Differences.Add($"{state.Table}");
        Digest before = _compared.GetValueOrDefault(state.Table.Id());
        if (verdict == Verdict.Equal)
            _compared[state.Table.Id()] = new(before.Rows + digest.Rows, 0, before.Bytes + digest.Bytes);
    }

    // Waits until queries on both servers see everything that the source has logged so far.
    private bool Reach(TimeSpan timeout)
    {
        long start = Stopwatch.GetTimestamp();
        bool IsLate()
        {
            killed.ThrowIfCancellationRequested();
            return Stopwatch.GetElapsedTime(start) > timeout;
        }
        for (string[] open = Source.Committing(); open.Length > 0; open = [.. open.Intersect(Source.Committing())])
        {
            if (IsLate())
                return false;
            Thread.Sleep(1);
        }
        for (string gtids = servers.Source.Executed; !servers.Target.Reaches(gtids); )
        {
            channel.AssertRunning();
            if (IsLate())
                return false;
        }
        return true;
    }

    private Table? Find(string id) => ledger.Tables.GetValueOrDefault(id)?.Table;

    private Changes ReadSince(LogPosition start, bool withRows)
    {
        // A replica's target follows its own primary, and can be ahead.
        if (channel.IsToPrimary)
            Channel.ToPrimary(servers.Source).Await(servers.Target.Executed, killed);
        var changes = new Changes();
        new BinaryLog(withRows ? Find : _ => null, changes).Read(_folder, start, Source.Position());
        return changes;
    }

    private void ReadStatements(LogPosition end, bool isLimited)
    {
        var statements = new Changes();
        try
        {
            LogPosition start = ledger.Position ?? end;
            if (isLimited && BinaryLog.Parts(_folder, start, end).Sum(part => part.To - part.From) > LongestLog)
                ledger.InvalidateAll();
            else
                new BinaryLog(_ => null, statements).Read(_folder, start, end);
        }
        catch (IOException)
        {
            ledger.InvalidateAll();
        }
        foreach (TableState state in ledger.Tables.Values.Where(state => statements.Names(state.Table)))
            state.Invalidate();
        ledger.IsCatalogCompared &= !statements.MayChangeCatalog;
    }

    // The log lacks CREATE SERVER and INSTALL PLUGIN, and whatever a client does to the target.
    private void ReadCounters()
    {
        (CatalogCounters source, CatalogCounters target) = (null!, null!);
        Concurrently.Run(() => source = Source.Counters(), () => target = Target.Counters());
        if (target != ledger.TargetCounters || source.OnOthers != ledger.SourceCounters?.OnOthers)
            ledger.IsCatalogCompared = false;
        else if (ledger.IsCatalogCompared && source != ledger.SourceCounters)
            ledger.IsCatalogCompared = new UnloggedWrites(servers).Find() is null;
        (ledger.SourceCounters, ledger.TargetCounters) = (source, target);
    }

    private void CompareCatalog(LogPosition end)
    {
        bool IsChanging() => Source.MayBeDefining() || ReadSince(end, withRows: false).MayChangeCatalog;
        // A hook that was killed while it aligned the grants has broken the seal, and may not have reloaded them.
        if (ledger.Position is null)
            servers.Target.Execute(AutomaticGrants.Reload);
        ledger.Seal = ledger.Seal!.After(AutomaticGrants.Align(servers, IsChanging));
        (Definitions source, Definitions target) = (null!, null!);
        Concurrently.Run(() => source = Definitions.Read(servers.Source), () => target = Definitions.Read(servers.Target));
        ledger.Update(Structures.Read(servers.Source, Options.ConvertJson.Text(servers.Hook) == "yes"));
        List<(string Name, string? Wordings)> found = [.. source.Differences(target)];
        List<string> reworded = new Rewordings(servers).Among(found);
        List<string> different = [.. found.Select(one => one.Name).Except(reworded)];
        // An object that a client is changing differs for a moment.
        ledger.IsCatalogCompared = different.Count == 0 || !IsChanging();
        ledger.CatalogChangingSince = ledger.IsCatalogCompared ? null : ledger.CatalogChangingSince ?? DateTimeOffset.UtcNow;
        ledger.CatalogGaps =
        [
            .. source.Unknown.Union(target.Unknown),
            .. reworded.Select(name => $"{name}: its text, which the server has reworded in the copy"),
        ];
        if (ledger.IsCatalogCompared)
            ledger.Differences = [.. ledger.Differences.Union(different)];
        else
            ledger.CatalogGaps.AddRange(
                different.Select(name => $"{name}: the catalog was changing, and will be compared again")
            );
    }

    private void CompareChanges(Snapshots snapshots, LogPosition end, Dictionary<string, long> writes)
    {
        void CompareRows(Changes changes)
        {
            foreach ((string id, HashSet<string> rows) in changes.Rows)
                Compare(snapshots, ledger.Tables[id], rows);
            changes.Rows.Clear();
        }
        foreach (TableState state in ledger.Tables.Values.Where(state => state.Pending.Count > 0))
        {
            (List<string> rows, state.Pending) = (state.Pending, []);
            Compare(snapshots, state, rows);
        }
        var changes = new Changes(CompareRows);
        new BinaryLog(Find, changes).Read(_folder, ledger.Position ?? end, end);
        CompareRows(changes);
        foreach ((string id, TableState state) in ledger.Tables)
        {
            (long written, long inserted) = changes.Counts.GetValueOrDefault(id);
            long counted = writes.GetValueOrDefault(id);
            state.Suspect(
                changes.Unlocated.Contains(id) ? Doubt.Keyless
                : changes.HidesRows && counted > 0 ? Doubt.Hidden
                : changes.Cascaded.Contains(id) ? Doubt.Cascade
                : counted - state.Writes > written ? Doubt.Unlogged
                : Doubt.None
            );
            state.Writes = counted;
            state.Size += inserted * (state.Rows == 0 ? 100 : state.Size / Math.Max(state.Rows, 1));
            state.Rows += state.Rows == 0 ? 0 : inserted;
        }
        ledger.Position = end;
    }

    private void Compare(Snapshots snapshots, TableState state, IEnumerable<string> rows)
    {
        // Each lookup would read the whole table.
        if (state.Table.Index == "")
        {
            state.Suspect(Doubt.Keyless);
            return;
        }
        foreach (string[] part in rows.Chunk(RowsPerQuery))
        {
            if (ledger.IsDifferent(state) || state is { IsVerified: false, Cursor: null })
                return;
            Verdict verdict = snapshots.Compare(state, string.Join(" OR ", part), out Digest digest);
            Record(state, verdict, digest);
            if (verdict == Verdict.Unknown)
                state.Invalidate();
        }
    }
}
