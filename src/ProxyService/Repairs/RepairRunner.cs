using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Repairs;

/// <summary>
/// Lists a version's journalled writes, and passes them to a repair hook in order (docs/reference/repairing.md).
/// </summary>
internal sealed class RepairRunner(JournalReader journal, RepairHook hook, DataFolder data, TimeProvider clock) : IAsyncDisposable
{
    private const long MaxPageCharacters = 2 << 20;
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, RepairProgress> _progress = [];
    private readonly KeyedLock<string> _running = new();

    /// <summary>The next page of a version's writes.</summary>
    public async Task<WritePage> ListAsync(ReleaseKey key, long after, int count, CancellationToken cancellation)
    {
        if (after == 0)
            await journal.SettleAsync(key, cancellation);
        RepairProgress? progress = FindProgress(key.Application);
        List<WriteInfo> items = [];
        long size = 0;
        foreach (WriteInfo write in journal.Read(key, after))
        {
            if (items.Count == count || size > MaxPageCharacters)
                return new WritePage(items, items[^1].Sequence);
            items.Add(write with { Repaired = progress?.IsDone(write) == true });
            size += SizeOf(write);
        }
        return new WritePage(items, null);
    }

    /// <summary>Everything that the list of a version's writes may lack.</summary>
    public IReadOnlyList<JournalGap> Gaps(ReleaseKey key, Action<WriteInfo>? found = null) =>
        FindProgress(key.Application) is { WasDamaged: true }
            ? [.. journal.Scan(key, found), new JournalGap(GapKind.ProgressLost)]
            : journal.Scan(key, found);

    /// <summary>Repairs writes until one fails, the operator leaves, or the request's time is up.</summary>
    /// <exception cref="RefusalException">Nothing was run.</exception>
    public async Task<RepairResult> RunAsync(ReleaseKey key, RepairRequest request, bool dryRun, CancellationToken cancellation)
    {
        RequireNoClients(key);
        (ReleaseKey guest, IReadOnlyList<string> command) = hook.Resolve(key.Application, request);
        await journal.SettleAsync(key, cancellation);
        using IDisposable? held = dryRun ? null : await LockAsync(key.Application, cancellation);
        (RepairResult result, List<WriteInfo> next) = Plan(key, request, guest.Version);
        if (dryRun || next.Count == 0)
            return result;
        RepairProgress progress = OpenProgress(key.Application);
        progress.ForgetBefore(journal.Oldest(key.Application));
        long started = clock.GetTimestamp();
        foreach (WriteInfo write in next)
        {
            if (cancellation.IsCancellationRequested || clock.GetElapsedTime(started) > Slice || journal.GetsWrites(key))
                break;
            string? failure;
            try
            {
                failure = await hook.RunAsync(guest, command, request.TimeoutSeconds, write, await progress.BeginAsync(write));
                if (failure is null)
                    await progress.FinishAsync(write);
            }
            catch (IOException e)
            {
                failure = $"The progress cannot be saved: {e.Message}";
            }
            if (failure is not null)
                return result with { Failure = $"Write {write.Sequence} ({write.Method} {write.Target}): {failure}" };
            result = result with { Repaired = result.Repaired + 1, Remaining = result.Remaining - 1 };
        }
        return result;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RepairProgress progress in _progress.Values)
            await progress.DisposeAsync();
    }

    // Otherwise the list would grow, and the hook's own writes could reach the bad version.
    private void RequireNoClients(ReleaseKey key)
    {
        if (journal.GetsWrites(key))
            throw new RefusalException(
                ProblemCode.VersionInUse,
                $"{key} still gets writes on this node.",
                "Roll it back with Undo-AppUpgrade, or stop it with Stop-AppVersion, before you repair its writes."
            );
    }

    private (RepairResult Result, List<WriteInfo> Next) Plan(ReleaseKey key, RepairRequest request, Version hookVersion)
    {
        RepairProgress? progress = FindProgress(key.Application);
        HashSet<string>? wanted = request.Ids?.ToHashSet();
        List<WriteInfo> next = [];
        (int done, int remaining, long size) = (0, 0, 0);
        IReadOnlyList<JournalGap> gaps = Gaps(key, Select);
        if (gaps.Count > 0 && !request.AcceptGap)
            throw new RefusalException(
                ProblemCode.JournalIncomplete,
                $"The journal of {key} is incomplete. {string.Join(' ', gaps.Select(gap => gap.Describe()))}",
                "Add -AcceptGap to repair the writes that it has."
            );
        if (wanted is { Count: > 0 })
            throw new RefusalException(
                ProblemCode.NotFound,
                $"The journal of {key} lacks {wanted.Count} of the given writes.",
                "They may have been evicted. List them again with Get-AppWrite."
            );
        return (new RepairResult(hookVersion, 0, done, remaining, gaps, null), next);

        void Select(WriteInfo write)
        {
            if (wanted?.Remove(write.Id) == false)
                return;
            if (progress?.IsDone(write) == true)
            {
                done++;
                return;
            }
            remaining++;
            if (size < MaxPageCharacters)
                next.Add(write);
            size += SizeOf(write);
        }
    }

    private async Task<IDisposable> LockAsync(string application, CancellationToken cancellation) =>
        await Deadline.TryGetAsync(async token => await _running.EnterAsync(application, token), LockTimeout, clock, cancellation)
        ?? throw new RefusalException(
            ProblemCode.RepairInProgress,
            $"Another repair of {application} is running on this node.",
            "Run the command again when it has finished."
        );

    private string PathOf(string application) => Path.Combine(data.Root, "repairs", application + ".jsonl");

    private RepairProgress? FindProgress(string application) =>
        File.Exists(PathOf(application)) ? OpenProgress(application) : null;

    private RepairProgress OpenProgress(string application)
    {
        lock (_progress)
        {
            if (_progress.TryGetValue(application, out RepairProgress? progress))
                return progress;
            Directory.CreateDirectory(
                Path.GetDirectoryName(PathOf(application))!,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
            FolderSync.Flush(data.Root);
            return _progress[application] = new RepairProgress(PathOf(application), clock);
        }
    }

    private static long SizeOf(WriteInfo write) =>
        write.Target.Length
        + new[] { write.Request, write.Response }.Sum(message =>
            250 + (message.Body?.Length ?? 0) + message.Headers.Sum(header => header.Key.Length + header.Value.Length)
        );
}
