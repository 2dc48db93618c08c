using System.Text.Json;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Routes;

/// <summary>
/// The versions that the gateway has seen, and which of them are behind: they were away while writes were acknowledged. Kept in
/// <c>versions.json</c>.
/// </summary>
internal sealed partial class VersionMemory : IDisposable
{
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _saving = new(1);
    private readonly Dictionary<Version, DateTimeOffset?> _versions = [];
    private readonly string _path;
    private readonly TimeProvider _time;
    private long _revision,
        _markRevision,
        _savedRevision;
    private bool _isClosed;

    /// <summary>Reads the file at <paramref name="path"/>, if there is one. Without a damaged one, no version counts as
    /// behind.</summary>
    public VersionMemory(string path, TimeProvider time, ILogger<VersionMemory> logger)
    {
        (_path, _time) = (path, time);
        if (!File.Exists(_path))
            return;
        try
        {
            KnownVersion[]? all = JsonSerializer.Deserialize(File.ReadAllBytes(_path), RoutesJson.Default.KnownVersionArray);
            _versions = (all ?? []).ToDictionary(known => known.Version, known => known.BehindSince);
        }
#pragma warning disable CA1031 // No content of the file may keep a gateway from its start.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Damaged(logger, e.Message, DamagedFile.TrySetAside(_path, time) ?? "nowhere, since it could not be renamed");
        }
    }

    /// <summary>Every version seen so far.</summary>
    public IReadOnlyList<Version> Known
    {
        get
        {
            lock (_gate)
                return [.. _versions.Keys.OrderDescending()];
        }
    }

    /// <summary>Whether all changes are on disk.</summary>
    public bool IsSaved
    {
        get
        {
            lock (_gate)
                return _savedRevision == _revision;
        }
    }

    /// <summary>Since when <paramref name="version"/> lacks acknowledged writes; null when it lacks none.</summary>
    public DateTimeOffset? BehindSince(Version version)
    {
        lock (_gate)
            return _versions.GetValueOrDefault(version);
    }

    /// <summary>Remembers <paramref name="versions"/>.</summary>
    public void Saw(IEnumerable<Version> versions)
    {
        lock (_gate)
        {
            foreach (Version version in versions)
            {
                if (_versions.TryAdd(version, null))
                    _revision++;
            }
        }
    }

    /// <summary>Marks every known version that is not among <paramref name="committed"/> as behind.</summary>
    /// <returns>Whether the disk lacks a mark, a new one or one whose saving failed.</returns>
    public bool MarkBehind(IReadOnlySet<Version> committed)
    {
        lock (_gate)
        {
            Version[] missed =
            [
                .. _versions.Where(known => known.Value is null && !committed.Contains(known.Key)).Select(known => known.Key),
            ];
            foreach (Version version in missed)
                _versions[version] = _time.GetUtcNow();
            if (missed.Length > 0)
                _markRevision = ++_revision;
            return _markRevision > _savedRevision;
        }
    }

    /// <summary>Whether the file marks every other known version as behind.</summary>
    public bool AreOthersBehind(Version version)
    {
        lock (_gate)
        {
            foreach ((Version known, DateTimeOffset? behindSince) in _versions)
            {
                if (behindSince is null && known != version)
                    return false;
            }
            return _markRevision <= _savedRevision;
        }
    }

    /// <summary>Clears a version's mark; false when there is none.</summary>
    public bool CaughtUp(Version version)
    {
        lock (_gate)
        {
            if (_versions.GetValueOrDefault(version) is null)
                return false;
            _versions[version] = null;
            _revision++;
            return true;
        }
    }

    /// <summary>Forgets a version that never comes back.</summary>
    public void Forget(Version version)
    {
        lock (_gate)
        {
            if (_versions.Remove(version))
                _revision++;
        }
    }

    public void Dispose() => _saving.Dispose();

    /// <summary>Stops saving, because the next gateway takes over the file.</summary>
    public async Task CloseAsync(CancellationToken cancellationToken)
    {
        await _saving.WaitAsync(cancellationToken);
        _isClosed = true;
        _saving.Release();
    }

    /// <summary>Returns when all changes up to now are on disk.</summary>
    /// <exception cref="IOException">The disk is full or failed; the changes stay in memory, to be saved later.</exception>
    public async Task SaveAsync()
    {
        using SemaphoreHold saving = await SemaphoreHold.EnterAsync(_saving, CancellationToken.None);
        KnownVersion[] known;
        long revision;
        lock (_gate)
        {
            if (_isClosed || _savedRevision == _revision)
                return;
            (known, revision) = ([.. _versions.Select(version => new KnownVersion(version.Key, version.Value))], _revision);
        }
        AtomicFile.Write(
            _path,
            JsonSerializer.SerializeToUtf8Bytes(known, RoutesJson.Default.KnownVersionArray),
            keepsRoom: true
        );
        lock (_gate)
            _savedRevision = revision;
    }

    [LoggerMessage(
        5006,
        LogLevel.Error,
        "versions.json was damaged ({Reason}), so the record of which versions missed writes is lost: reads may be stale until such a version is migrated to. The damaged file is {Aside}"
    )]
    private static partial void Damaged(ILogger logger, string reason, string aside);
}
