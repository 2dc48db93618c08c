using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Reporting;

/// <summary>What the latest stop of each version cut off. It is not stored.</summary>
internal sealed class DrainResults(VersionTable versions, ReleaseStore store)
{
    private readonly ConcurrentDictionary<ReleaseKey, (int Requests, int Connections)?> _cut = new();

    public (int Requests, int Connections)? Of(ReleaseKey key) => _cut.GetValueOrDefault(key);

    public void Record(ReleaseKey key, int requests, int connections)
    {
        foreach (
            ReleaseKey gone in _cut.Keys.Where(other => store.Find(other) is null && !versions.View.States.ContainsKey(other))
        )
            _cut.TryRemove(gone, out _);
        _cut[key] = (requests, connections);
    }
}
