using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Reporting;

/// <summary>What the latest stop of each version cut off. It is not stored.</summary>
internal sealed class DrainResults(VersionTable versions)
{
    private readonly ConcurrentDictionary<ReleaseKey, (int Requests, int Connections)?> _cut = new();

    public (int Requests, int Connections)? Of(ReleaseKey key) => _cut.GetValueOrDefault(key);

    public void Record(ReleaseKey key, int requests, int connections)
    {
        foreach (ReleaseKey forgotten in _cut.Keys.Where(other => !versions.View.States.ContainsKey(other)))
            _cut.TryRemove(forgotten, out _);
        _cut[key] = (requests, connections);
    }
}
