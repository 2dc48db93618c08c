using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Deployments;

/// <summary>A temporary copy of an application's folder, in which -WhatIf makes the release.</summary>
internal sealed class ScratchFolder : IDisposable
{
    public string FullName { get; } = Directory.CreateTempSubdirectory("vm-whatif-").FullName;

    /// <summary>Copies what a release of the folder would contain.</summary>
    public void Fill(string folder, IEnumerable<string> exclude, CancellationToken cancellation)
    {
        LocalEntry[] entries = [.. FolderScan.Entries(folder, exclude)];
        foreach (LocalEntry entry in entries)
        {
            cancellation.ThrowIfCancellationRequested();
            string copy = Path.Combine(FullName, entry.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            if (entry.LinkTarget is { } target)
                File.CreateSymbolicLink(copy, target);
            else if (entry.IsFolder)
                Directory.CreateDirectory(copy);
            else if (entry.IsRegularFile())
                File.Copy(entry.Info.FullName, copy);
            else
                throw FolderScan.SpecialFile(entry);
            // Windows cannot delete a read-only file.
            if (OperatingSystem.IsWindows() && entry is { LinkTarget: null, IsFolder: false })
                File.SetAttributes(copy, FileAttributes.Normal);
        }
    }

    public void Dispose() => Directory.Delete(FullName, recursive: true);
}
