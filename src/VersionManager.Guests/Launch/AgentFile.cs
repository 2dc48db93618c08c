using System.Buffers.Binary;
using VersionManager.Guests.Model;
using VersionManager.Storage;

namespace VersionManager.Guests.Launch;

/// <summary>The agent's program on the node. The build appends it to the daemon's file, followed by its length in 8 bytes and a
/// signature (<c>Join-Daemon</c> in <c>scripts/build/Programs.ps1</c>).</summary>
/// <remarks>The copy is in the run folder, so a full data disk does not matter. Neither does <c>noexec</c>, because the launcher
/// replaces the flags of a guest's mounts.</remarks>
internal sealed class AgentFile(GuestOptions options)
{
    private const int TrailerLength = 16;
    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;

    private readonly Lock _lock = new();
    private bool _isCurrent;

    /// <summary>The file that guests mount.</summary>
    public static string PathOf(GuestOptions options) => Path.Combine(options.RunFolder, "agent");

    /// <summary>The agent in a daemon's file.</summary>
    /// <exception cref="IOException">The file has none.</exception>
    public static byte[] Read(string daemon)
    {
        using FileStream file = File.OpenRead(daemon);
        long end = Math.Max(0, file.Length - TrailerLength);
        Span<byte> trailer = stackalloc byte[TrailerLength];
        RandomAccess.Read(file.SafeFileHandle, trailer, end);
        long length = BinaryPrimitives.ReadInt64LittleEndian(trailer);
        if (!trailer.EndsWith("vmagent\n"u8) || length <= 0 || length > end)
            throw new IOException(
                "The daemon's file lacks the guests' agent. Install the file that build.sh made, without stripping it."
            );
        byte[] agent = new byte[length];
        file.Position = end - length;
        file.ReadExactly(agent);
        return agent;
    }

    /// <summary>Writes this daemon's agent, unless it is in place. Running guests keep the file that they have mounted.</summary>
    public void Place()
    {
        string path = PathOf(options);
        lock (_lock)
        {
            if (_isCurrent && File.Exists(path))
                return;
            AtomicFile.Write(path, Read(options.AgentSource));
            File.SetUnixFileMode(path, Executable);
            _isCurrent = true;
        }
    }
}
