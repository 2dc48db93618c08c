using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using VersionManager.Storage;

namespace VersionManager.ProxyService.State;

/// <summary>Which state files are not saved, and which were damaged.</summary>
/// <param name="folder">The folder of state files.</param>
/// <param name="gateways">The folder that has a folder of state files for each gateway.</param>
/// <param name="log">The log; null for none.</param>
internal sealed class StateHealth(string folder, string gateways, ILogger? log) : IStateObserver
{
    private const string Damage = "*.damaged-*";

    private readonly ILogger _log = log ?? NullLogger.Instance;
    private readonly ConcurrentDictionary<string, string> _unsaved = new(StringComparer.Ordinal);

    /// <summary>How many state files cannot be saved now: what the disk has of them is old.</summary>
    public int Unsaved => _unsaved.Count;

    /// <summary>Why state files are not saved; null where all are.</summary>
    public string? Problem =>
        _unsaved.ToArray() is { Length: > 0 } unsaved
            ? $"{string.Join(", ", unsaved.Select(file => Path.GetFileName(file.Key)).Order(StringComparer.Ordinal))} cannot be saved: {unsaved[0].Value}"
            : null;

    /// <summary>The damaged files that were set aside and are still there, the daemon's and its gateways'.</summary>
    public IReadOnlyList<string> SetAside => [.. Find(folder), .. OfGateways];

    private IEnumerable<string> OfGateways =>
        Directory.Exists(gateways) ? Directory.EnumerateDirectories(gateways).SelectMany(Find) : [];

    /// <summary>What an operator should know, one sentence each.</summary>
    public IReadOnlyList<string> Warnings =>
        [
            .. Problem is { } problem
                ? new[] { $"{problem} The daemon continues from memory and saves them as soon as it can." }
                : [],
            .. Find(folder)
                .Select(path => $"{path} was damaged, and the daemon has started without it. See what it held, then delete it."),
            .. OfGateways.Select(path =>
                $"{path} was damaged, and the gateway continues with what it could read of it. Its log says what is lost. Then delete it."
            ),
        ];

    /// <inheritdoc/>
    public void NotSaved(string path, Exception error)
    {
        _unsaved[path] = error.Message;
        StateLog.NotSaved(_log, path, error.Message);
    }

    /// <inheritdoc/>
    public void Saved(string path)
    {
        _unsaved.TryRemove(path, out _);
        StateLog.Saved(_log, path);
    }

    /// <inheritdoc/>
    public void Damaged(string path, string? aside, Exception error) =>
        StateLog.Damaged(_log, path, error.Message, aside ?? "nowhere, since it could not be renamed");

    private static IEnumerable<string> Find(string folder) =>
        Directory.Exists(folder) ? Directory.EnumerateFiles(folder, Damage).Order(StringComparer.Ordinal) : [];
}
