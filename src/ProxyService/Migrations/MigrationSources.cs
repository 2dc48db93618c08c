using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Migrations;

/// <summary>Chooses the version that state is migrated from.</summary>
internal sealed class MigrationSources(VersionTable versions, ReleaseStore store, IGuestHost guests, IGateways gateways)
{
    /// <summary>
    /// The newest older version that runs here, has missed no acknowledged write and was itself migrated; without such a one, the
    /// newest that missed none, or else the newest. One that is in sync and starting counts as running. If none runs, the newest
    /// in sync that should; or the predecessor, where it has left state here. Null where there is none of these.
    /// </summary>
    public async Task<Version?> FindAsync(ReleaseKey to, CancellationToken cancellation)
    {
        VersionView view = versions.View;
        ReleaseKey[] down = [.. view.States.Keys.Where(key => IsOlder(key) && view.IsDown(key) && view.IsInSync(key))];
        Version[] running =
        [
            .. view
                .Running.Where(IsOlder)
                .Concat(down.Where(view.IsStarting))
                .OrderByDescending(view.IsInSync)
                .ThenByDescending(key => key.Version)
                .Select(key => key.Version),
        ];
        if (running.Length > 0)
        {
            ImmutableHashSet<Version> behind = await gateways.BehindAsync(to.Application, cancellation);
            return running.FirstOrDefault(version => !behind.Contains(version)) ?? running[0];
        }
        if (down.Length > 0)
            return down.Max(key => key.Version);
        return store.Find(to)?.Manifest.Predecessor is { } predecessor && guests.HasState(to with { Version = predecessor })
            ? predecessor
            : null;

        bool IsOlder(ReleaseKey key) => key.Application == to.Application && key.Version < to.Version;
    }

    /// <summary>Whether a running version has missed acknowledged writes that an older one has: only a migration copies
    /// them.</summary>
    public async Task<bool> LacksWritesAsync(ReleaseKey key, CancellationToken cancellation)
    {
        // From then on it gets every write.
        await gateways.WaitUntilUsedAsync(key, cancellation);
        ImmutableHashSet<Version> behind = await gateways.BehindAsync(key.Application, cancellation);
        return behind.Contains(key.Version)
            && versions.View.Running.Any(other =>
                other.Application == key.Application && other.Version < key.Version && !behind.Contains(other.Version)
            );
    }

    /// <summary>Checks the version that an operator has named, and returns it.</summary>
    /// <exception cref="RefusalException">The version is not older, or is not here.</exception>
    public Version Check(ReleaseKey to, Version from)
    {
        if (from >= to.Version)
            throw new RefusalException(
                ProblemCode.InvalidRequest,
                $"{from} is not older than {to.Version}.",
                "State is migrated from an older version to a newer one."
            );
        ReleaseKey key = to with { Version = from };
        if (!versions.View.Running.Contains(key) && !guests.HasState(key))
        {
            throw new RefusalException(
                ProblemCode.VersionNotFound,
                $"{key} neither runs on this node nor has it left state here.",
                "Name a version that does (Get-AppVersion lists them), or none, and the node chooses."
            );
        }
        return from;
    }
}
