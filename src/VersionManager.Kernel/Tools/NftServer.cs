using System.Runtime.InteropServices;
using System.Text;

namespace VersionManager.Kernel.Tools;

/// <summary>The other end of an <see cref="NftSession"/>: a process that runs commands as they come, until its standard input
/// ends.</summary>
internal static class NftServer
{
    // The runtime would let garbage grow to the size of the processor's cache, which is up to hundreds of megabytes.
    private const long MaximalGarbageBytes = 512 << 10;

    /// <summary>Serves the session on standard input and output.</summary>
    /// <returns>The process's exit status.</returns>
    public static int Run()
    {
        using var input = new BinaryReader(new BufferedStream(Console.OpenStandardInput()), Encoding.UTF8);
        using var output = new BinaryWriter(new BufferedStream(Console.OpenStandardOutput()), Encoding.UTF8);
        using NftContext context = NftLibrary.NewContext(0);
        if (context.IsInvalid || NftLibrary.BufferOutput(context) != 0 || NftLibrary.BufferErrors(context) != 0)
            return 1;
        try
        {
            for (long collected = 0; ; )
            {
                NftLibrary.SetFormat(context, input.ReadUInt32());
                int failed = NftLibrary.Run(context, input.ReadString());
                output.Write(failed == 0);
                output.Write(Marshal.PtrToStringUTF8(NftLibrary.TakeOutput(context)) ?? "");
                output.Write(Marshal.PtrToStringUTF8(NftLibrary.TakeErrors(context)) ?? "");
                output.Flush();
                if (GC.GetAllocatedBytesForCurrentThread() - collected < MaximalGarbageBytes)
                    continue;
                GC.Collect();
                collected = GC.GetAllocatedBytesForCurrentThread();
            }
        }
        catch (EndOfStreamException)
        {
            return 0;
        }
    }
}
