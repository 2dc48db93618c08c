using Microsoft.Win32.SafeHandles;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Processes;

/// <summary>A pipe for a standard stream. The caller closes both ends.</summary>
internal sealed unsafe record StandardPipe(SafeFileHandle Reader, SafeFileHandle Writer)
{
    /// <summary>Creates a pipe that a process can reopen, as <c>/dev/stdout</c> for example, after changing its user.</summary>
    public static StandardPipe Create()
    {
        int* ends = stackalloc int[2];
        LibC.Check(LibC.Pipe(ends, O_CLOEXEC), "pipe");
        var pipe = new StandardPipe(new(ends[0], ownsHandle: true), new(ends[1], ownsHandle: true));
        File.SetUnixFileMode(pipe.Writer, (UnixFileMode)0b110_110_110);
        return pipe;
    }

    /// <summary>Makes the pipe this process's standard output and error.</summary>
    public void ReplaceOutput()
    {
        LibC.Check(LibC.DuplicateOver((int)Writer.DangerousGetHandle(), 1), "dup2");
        LibC.Check(LibC.DuplicateOver(1, 2), "dup2");
    }

    /// <summary>Blocks until the pipe has data.</summary>
    public void WaitForData() => ProcessCalls.WaitUntilReadable((int)Reader.DangerousGetHandle());

    /// <summary>Moves what is in the pipe now to a descriptor. Data that cannot be written is dropped.</summary>
    /// <returns>The number of bytes that were in the pipe.</returns>
    public int DrainTo(int target, Span<byte> buffer)
    {
        int source = (int)Reader.DangerousGetHandle(),
            available = 0;
        LibC.Check(LibC.Control(source, FIONREAD, &available), "ioctl");
        fixed (byte* bytes = buffer)
        {
            nint left = available;
            while (left > 0 && LibC.Read(source, bytes, (nuint)buffer.Length) is > 0 and var read)
            {
                left -= read;
                nint done = 0;
                while (done < read && LibC.Write(target, bytes + done, (nuint)(read - done)) is > 0 and var written)
                    done += written;
            }
        }
        return available;
    }
}
