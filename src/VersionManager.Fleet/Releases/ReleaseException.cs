using VersionManager.Contracts;

namespace VersionManager.Fleet;

/// <summary>Every kind of failure to make or read a release in a folder.</summary>
public enum ReleaseErrorKind
{
    /// <summary>The folder does not exist.</summary>
    ReleaseFolderNotFound,

    /// <summary>The folder has no <c>release.json</c>.</summary>
    ManifestNotFound,

    /// <summary>The folder has a <c>release.json</c> already.</summary>
    ManifestExists,

    /// <summary>The manifest is, or would become, malformed.</summary>
    InvalidRelease,

    /// <summary>The folder contains something other than files, folders and symbolic links.</summary>
    UnsupportedFile,

    /// <summary>The container image cannot be read, or does not run on nodes.</summary>
    InvalidImage,

    /// <summary>A file differs from the manifest.</summary>
    ReleaseTampered,

    /// <summary>OpenSSH's <c>ssh-keygen</c>, which signs releases, is not on this machine.</summary>
    SigningToolMissing,

    /// <summary>The key cannot sign: it is missing, or needs a passphrase and is in no agent.</summary>
    SigningFailed,

    /// <summary>The module has no recipe of that name.</summary>
    RecipeNotFound,

    /// <summary>Copying the recipe would overwrite the user's files.</summary>
    RecipeConflict,

    /// <summary>A pattern of <c>-Exclude</c> or <c>.releaseignore</c> is malformed.</summary>
    InvalidExclusion,

    /// <summary>The release runs a script whose encoding or line endings Linux does not accept.</summary>
    InvalidScript,

    /// <summary>A required check of <c>Test-AppRelease</c> failed.</summary>
    ReleaseCheckFailed,

    /// <summary>The deployment file is unreadable or invalid.</summary>
    InvalidDeploymentFile,

    /// <summary>The registry has no such image, or lacks one of its files.</summary>
    ImageNotFound,

    /// <summary>The registry's credentials are missing, unreadable or rejected.</summary>
    RegistryAccessDenied,

    /// <summary>The registry is unreachable or untrusted, or a download failed.</summary>
    ImagePullFailed,
}

/// <summary>A release in a folder cannot be made or read; the message says why and what to do.</summary>
#pragma warning disable CA1032 // The exception needs its kind and its path.
public sealed class ReleaseException : Exception
{
    /// <summary>Describes a failure.</summary>
    /// <param name="kind">The kind of failure.</param>
    /// <param name="path">The file or folder.</param>
    /// <param name="message">What happened, and what to do.</param>
    /// <param name="innerException">What caused it, if an exception did.</param>
    public ReleaseException(ReleaseErrorKind kind, string path, string message, Exception? innerException = null)
        : base(TerminalText.Escape(message), innerException)
    {
        Kind = kind;
        Path = path;
    }

    /// <summary>The kind of failure.</summary>
    public ReleaseErrorKind Kind { get; }

    /// <summary>The file or folder.</summary>
    public string Path { get; }
}
