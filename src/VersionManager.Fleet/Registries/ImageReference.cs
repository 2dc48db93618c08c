using System.Text.RegularExpressions;

namespace VersionManager.Fleet.Registries;

/// <summary>The name of an image in a registry, completed by Docker's rules for short names.</summary>
/// <param name="Registry">The host, and its port if one was given.</param>
/// <param name="Repository">The path in the registry.</param>
/// <param name="Tag">The tag; null only with a digest.</param>
/// <param name="Digest">The digest, which takes precedence over the tag; null for none.</param>
internal sealed partial record ImageReference(string Registry, string Repository, string? Tag, string? Digest)
{
    public const string DockerHub = "docker.io";

    private const string Scheme = "docker://";

    /// <summary>Reads the value of <c>-Image</c>. Doubtful text is a path, so that a typing error reaches no registry.</summary>
    /// <param name="text">A path or a reference.</param>
    /// <param name="exists">Whether a relative path, or a drive such as <c>temp:</c>, exists.</param>
    /// <returns>Null for a path.</returns>
    /// <exception cref="ReleaseException">The text starts with <c>docker://</c> and is malformed.</exception>
    public static ImageReference? UnlessPath(string text, Func<string, bool> exists)
    {
        if (text.StartsWith(Scheme, StringComparison.Ordinal))
            return Parse(text[Scheme.Length..])
                ?? throw new ReleaseException(
                    ReleaseErrorKind.InvalidImage,
                    text,
                    $"'{text}' is not an image reference. Write [HOST/]name:TAG or [HOST/]name@sha256:DIGEST, "
                        + "with the name in lower case."
                );
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || FileName().IsMatch(text) || Parse(text) is not { } reference)
            return null;
        bool hasLocalFolder = reference.Registry == DockerHub && exists(text.Split('/')[0]);
        return hasLocalFolder || exists(text) || exists(text[..(colon + 1)]) ? null : reference;
    }

    /// <summary>Parses a reference; null if it is malformed.</summary>
    public static ImageReference? Parse(string text)
    {
        string registry = DockerHub;
        if (text.Split('/', 2) is [var first, var rest] && (first == "localhost" || first.AsSpan().ContainsAny('.', ':')))
            (registry, text) = (first.ToLowerInvariant(), rest);
        Match match = Name().Match(text);
        if (!match.Success || !Host().IsMatch(registry) || !Uri.TryCreate($"https://{registry}", UriKind.Absolute, out _))
            return null;
        registry = Canonical(registry);
        string repository = match.Groups["path"].Value;
        if (registry == DockerHub && !repository.Contains('/', StringComparison.Ordinal))
            repository = "library/" + repository;
        string? Part(string name) => match.Groups[name] is { Success: true } group ? group.Value : null;
        return new ImageReference(
            registry,
            repository,
            Part("tag") ?? (Part("digest") is null ? "latest" : null),
            Part("digest")
        );
    }

    /// <summary>Maps the other names of Docker Hub to <see cref="DockerHub"/>.</summary>
    public static string Canonical(string registry) =>
        registry is "index.docker.io" or "registry-1.docker.io" ? DockerHub : registry;

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Registry}/{Repository}{(Tag is null ? "" : ":")}{Tag}{(Digest is null ? "" : "@")}{Digest}";

    // A Windows drive, one of skopeo's local transports, or an archive.
    [GeneratedRegex(
        @"^([a-z]|oci|dir|(oci|docker)-archive|docker-daemon):|\.(tar|tgz|gz|zst|xz|bz2|zip|oci)\z",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex FileName();

    [GeneratedRegex(@"^([a-z0-9][a-z0-9-]*(\.[a-z0-9][a-z0-9-]*)*|\[[0-9a-f:]+\])(:[1-9][0-9]{0,4})?\z")]
    private static partial Regex Host();

    [GeneratedRegex(
        @"^(?<path>[a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*)(:(?<tag>[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}))?"
            + @"(@(?<digest>sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128}))?\z"
    )]
    private static partial Regex Name();
}
