using System.Formats.Tar;
using System.Security.Cryptography;
using ZstdSharp;

namespace VersionManager.Fleet.Images;

/// <summary>The files of a container image as engines save it: in a folder, or in a tar archive.</summary>
internal sealed class ImageArchive : IDisposable
{
    private readonly TarReader? _reader;
    private readonly Dictionary<string, TarEntry> _entries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, FileStream> _files = new(StringComparer.Ordinal);
    private readonly HashSet<string> _whole = new(StringComparer.Ordinal);

    /// <summary>Opens an image.</summary>
    /// <param name="path">The folder or the archive.</param>
    /// <exception cref="ReleaseException">It does not exist, or is neither.</exception>
    public ImageArchive(string path)
    {
        Location = path;
        if (Directory.Exists(path))
            return;
        if (!File.Exists(path))
            throw Fault(
                "does not exist. Save an image first, as with 'docker save NAME -o image.tar'. "
                    + "To pull one from a registry, write docker://NAME:TAG."
            );
        FileStream archive = File.OpenRead(path);
        _reader = new TarReader(archive);
        try
        {
            if (Compression.Of(archive) != CompressionKind.None)
                throw Fault("is compressed as a whole. Decompress it first, as with gunzip.");
            while (_reader.GetNextEntry() is { } entry)
                _entries[ImagePath.Of(entry.Name)] = entry;
        }
        catch (Exception error)
        {
            _reader.Dispose();
            if (IsUnreadable(error))
                throw Fault($"is no tar archive, or a part of one ({error.Message}). Save the image again.", error);
            throw;
        }
    }

    /// <summary>The path of the folder or archive.</summary>
    public string Location { get; }

    /// <summary>The registry reference with its digest; null for a saved image.</summary>
    public string? Reference { get; init; }

    /// <summary>Downloads a file into the folder, given whether it is a layer; null for a saved image.</summary>
    public Action<ImageDescriptor, bool>? Fetch { get; init; }

    /// <summary>Whether a <see cref="TarReader"/>, or what decompresses for it, throws this at an archive that it cannot read.
    /// Their documentation names only some of them.</summary>
    public static bool IsUnreadable(Exception error) =>
        error
            is InvalidDataException
                or EndOfStreamException
                or ArgumentException
                or OverflowException
                or NotSupportedException
                or ZstdException;

    /// <summary>Whether there is a file of that name.</summary>
    public bool Has(string name) => _reader is null ? File.Exists(Path.Combine(Location, name)) : _entries.ContainsKey(name);

    /// <summary>A file from its beginning. It stays open until the archive is closed; read one at a time.</summary>
    /// <param name="name">The name as the image writes it.</param>
    /// <exception cref="ReleaseException">The image lacks the file, or it is damaged.</exception>
    public Stream Read(string? name)
    {
        name = ImagePath.Of(name ?? "");
        if (!Has(name))
            throw Lacks(name);
        Stream data;
        if (_reader is null)
        {
            if (!_files.TryGetValue(name, out FileStream? file))
                _files.Add(name, file = File.OpenRead(Path.Combine(Location, name)));
            data = file;
        }
        else
        {
            TarEntry? entry = _entries[name];
            // Docker before version 25 saves equal layers once, and links to them.
            if (entry.EntryType == TarEntryType.SymbolicLink)
                entry = _entries.GetValueOrDefault(ImagePath.Of($"{name}/../{entry.LinkName}"));
            data = entry?.DataStream ?? throw Lacks(name);
        }
        data.Position = 0;
        if (_whole.Add(name) && !IsWhole(name, data))
            throw Fault($"has a damaged file '{name}'. Save the image again.");
        data.Position = 0;
        return data;
    }

    /// <summary>The error for an image that cannot be used.</summary>
    /// <param name="why">What follows the image's path in the message, and what to do.</param>
    /// <param name="cause">The cause; null for none.</param>
    public ReleaseException Fault(string why, Exception? cause = null) =>
        new(ReleaseErrorKind.InvalidImage, Reference ?? Location, $"The image '{Reference ?? Location}' {why}", cause);

    /// <inheritdoc/>
    public void Dispose()
    {
        _reader?.Dispose();
        foreach (FileStream file in _files.Values)
            file.Dispose();
    }

    /// <summary>Whether a file is what its name says: images name files by their digests.</summary>
    private static bool IsWhole(string name, Stream data)
    {
        byte[]? digest = name.Split('/') switch
        {
            ["blobs", "sha256", _] => SHA256.HashData(data),
            ["blobs", "sha512", _] => SHA512.HashData(data),
            _ => null,
        };
        return digest is null || name.EndsWith(Convert.ToHexString(digest), StringComparison.OrdinalIgnoreCase);
    }

    private ReleaseException Lacks(string name) => Fault($"lacks its file '{name}'. Save the image again.");
}
