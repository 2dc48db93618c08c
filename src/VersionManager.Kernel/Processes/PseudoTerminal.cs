using Microsoft.Win32.SafeHandles;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Processes;

/// <summary>A pseudo-terminal for a child process. It does not become this process's controlling terminal.</summary>
internal sealed unsafe class PseudoTerminal : IDisposable
{
    // The same on x86-64 and arm64.
    private const uint SetSize = 0x5414,
        OpenPeer = 0x5441,
        SetLock = 0x40045431,
        GetNumber = 0x80045430;

    private readonly Lock _lock = new();
    private readonly SafeFileHandle _master = File.OpenHandle(
        "/dev/pts/ptmx",
        FileMode.Open,
        FileAccess.ReadWrite,
        FileShare.ReadWrite
    );

    public PseudoTerminal(ushort columns, ushort rows)
    {
        int value = 0;
        Control(SetLock, &value);
        Control(GetNumber, &value);
        Path = $"/dev/pts/{value}";
        Slave = new SafeFileHandle(Control(OpenPeer, (void*)(O_RDWR | O_NOCTTY | O_CLOEXEC)), ownsHandle: true);
        Master = new FileStream(_master, FileAccess.ReadWrite, bufferSize: 0);
        Resize(columns, rows);
    }

    /// <summary>The child's output and input. Reading fails once nothing has the slave open.</summary>
    public Stream Master { get; }

    public SafeFileHandle Slave { get; }

    /// <summary>The path of the slave.</summary>
    public string Path { get; }

    /// <summary>Changes the size, which sends SIGWINCH. Does nothing after disposal.</summary>
    public void Resize(ushort columns, ushort rows)
    {
        ushort* size = stackalloc ushort[] { rows, columns, 0, 0 };
        lock (_lock)
        {
            if (!_master.IsClosed)
                _ = LibC.Control((int)_master.DangerousGetHandle(), (nint)SetSize, size);
        }
    }

    public void Dispose()
    {
        Slave.Dispose();
        lock (_lock)
            Master.Dispose();
    }

    private int Control(uint request, void* value)
    {
        int result = LibC.Control((int)_master.DangerousGetHandle(), (nint)request, value);
        LibC.Check(result, "ioctl");
        return result;
    }
}
