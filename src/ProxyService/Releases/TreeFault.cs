namespace VersionManager.ProxyService.Releases;

/// <summary>One difference between a tree and its manifest.</summary>
/// <param name="Path">The file, relative to the tree.</param>
/// <param name="Message">The difference.</param>
internal sealed record TreeFault(string Path, string Message)
{
    /// <summary>Whether the entry is absent. Its path may then pass through a link, and must not be used.</summary>
    public bool IsMissing { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"'{Path}' {Message}";
}
