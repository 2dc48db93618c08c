namespace VersionManager.Cmdlets;

/// <summary>A file that appears complete or not at all. Only its owner can read it, because output is not redacted.</summary>
internal sealed class OutputFile : IDisposable
{
    private readonly string _path;
    private readonly FileStream _partial;

    /// <exception cref="IOException">The path cannot be replaced with a file.</exception>
    /// <exception cref="UnauthorizedAccessException">Its folder is not writable.</exception>
    public OutputFile(string path)
    {
        var file = new FileInfo(path);
        _path = file.LinkTarget is null ? path : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
        // Renaming would replace a device such as /dev/null.
        if (Directory.Exists(_path) || Path.GetDirectoryName(_path) is "/dev" or "/dev/pts")
            throw new IOException($"{path} is not a regular file.");
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        _partial = new FileStream(Path.Join(Path.GetDirectoryName(_path), $".{Path.GetRandomFileName()}.partial"), options);
    }

    public Task WriteAsync(ReadOnlyMemory<byte> bytes) => _partial.WriteAsync(bytes).AsTask();

    /// <summary>Flushes the content to the disk, and replaces any earlier file.</summary>
    public void Commit()
    {
        _partial.Flush(flushToDisk: true);
        _partial.Dispose();
        File.Move(_partial.Name, _path, overwrite: true);
    }

    /// <summary>Deletes what was not committed.</summary>
    public void Dispose()
    {
        _partial.Dispose();
        File.Delete(_partial.Name);
    }
}
