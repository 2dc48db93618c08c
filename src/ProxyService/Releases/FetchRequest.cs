using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Releases;

/// <summary>The files of a release to fetch, and how.</summary>
/// <param name="Source">The node that has the release.</param>
/// <param name="Release">The release.</param>
/// <param name="Paths">The files, relative to the release's folder: <c>release.json</c>, <c>tree/bin/server</c>.</param>
/// <param name="Target">An existing folder. With <paramref name="Resumes"/>, no file in it has a hard link elsewhere.</param>
/// <param name="Basis">The folder of a release whose files may be similar to the wanted ones, so that only differences
/// travel.</param>
/// <param name="Resumes">
/// Whether files are written in place, so that an interrupted fetch leaves what has arrived and the next one continues in the
/// middle of a file. Otherwise each file appears whole.
/// </param>
/// <param name="Bounds">How much the source may send.</param>
/// <param name="Terms">The upgrade's terms.</param>
internal sealed record FetchRequest(
    IPAddress Source,
    ReleaseKey Release,
    IReadOnlyList<string> Paths,
    string Target,
    string? Basis,
    bool Resumes,
    FetchBounds Bounds,
    FetchTerms Terms
)
{
    /// <summary>Whether the fetch succeeds without those of the files that the source does not have.</summary>
    public bool MayLack { get; init; }
}

/// <summary>How much a source may send: it may not be what it says it is.</summary>
/// <param name="File">The size of the largest file, in bytes.</param>
/// <param name="Total">The bytes that the whole fetch takes at most.</param>
internal sealed record FetchBounds(long File, long Total)
{
    // What rsync says of a file beside its content: its path, its attributes, the digests of its blocks.
    private const long OfEachFile = 8 << 10,
        OfEachFetch = 1 << 20;

    /// <summary>The bounds of one file whose size is not known.</summary>
    /// <param name="limit">The size that it may have.</param>
    public static FetchBounds OfOne(long limit) => new(limit, limit + OfEachFetch);

    /// <summary>The bounds of files whose sizes are known. rsync sends a file twice if its first copy was not right.</summary>
    public static FetchBounds Of(IReadOnlyCollection<ReleaseFile> files) =>
        new(files.Max(file => file.Size), OfEachFetch + files.Sum(file => 2 * file.Size + OfEachFile));
}

/// <summary>An upgrade's terms for fetching.</summary>
/// <param name="StallTimeout">How long the source may be silent.</param>
/// <param name="Received">Gets the number of bytes of each block that arrived. Called on any thread.</param>
internal sealed record FetchTerms(TimeSpan StallTimeout, Action<int> Received);
