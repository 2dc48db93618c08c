using System.Buffers.Binary;
using System.ComponentModel;
using System.Text;
using VersionManager.Kernel.Native;

namespace VersionManager.Kernel.Bpf;

/// <summary>A program for packets, by its descriptor. Attached to an interface, it outlives the descriptor.</summary>
internal sealed unsafe class BpfProgram : IDisposable
{
    /// <summary>What the names of the daemon's own programs begin with.</summary>
    private const string Prefix = "vm_";

    private const int LoadCommand = 5,
        AttachCommand = 8,
        DetachCommand = 9,
        RunCommand = 10,
        OpenCommand = 13,
        QueryCommand = 16;
    private const int ClassifierProgram = 3;

    private BpfProgram(int descriptor) => Descriptor = descriptor;

    /// <summary>Its descriptor.</summary>
    public int Descriptor { get; }

    /// <summary>Has the kernel verify and translate a program.</summary>
    /// <exception cref="Win32Exception">The verifier refuses the program; the message has the verifier's last lines.</exception>
    public static BpfProgram Load(byte[] program, string name)
    {
        const int instructionLength = 8,
            logLength = 256 * 1024;
        Span<byte> attribute = stackalloc byte[BpfCalls.AttributeLength];
        attribute.Clear();
        fixed (
            byte* instructions = program,
                license = "Dual MIT/GPL\0"u8
        )
        {
            BpfCalls.Write(attribute, 0, ClassifierProgram);
            BpfCalls.Write(attribute, 4, program.Length / instructionLength);
            BpfCalls.Write(attribute, 8, instructions);
            BpfCalls.Write(attribute, 16, license);
            BpfCalls.WriteName(attribute[48..], Prefix + name);
            int loaded = BpfCalls.Make(LoadCommand, attribute);
            if (loaded >= 0)
                return new BpfProgram(loaded);
            // Once more, with the verifier's log.
            byte[] log = new byte[logLength];
            fixed (byte* text = log)
            {
                BpfCalls.Write(attribute, 24, 1);
                BpfCalls.Write(attribute, 28, logLength);
                BpfCalls.Write(attribute, 32, text);
                loaded = BpfCalls.Make(LoadCommand, attribute);
                string said = Encoding.ASCII.GetString(log).TrimEnd('\0', '\n');
                return new BpfProgram(
                    LibC.Check(loaded, $"program {Prefix}{name}: {string.Join(" / ", said.Split('\n').TakeLast(8))}")
                );
            }
        }
    }

    /// <summary>The daemon's own program at an interface; null where there is none, or the kernel is older than 6.6.</summary>
    public static BpfProgram? FindAt(int interfaceIndex, BpfHook hook)
    {
        const int atMost = 64;
        Span<int> numbers = stackalloc int[atMost];
        Span<byte> attribute = stackalloc byte[BpfCalls.AttributeLength];
        attribute.Clear();
        fixed (int* first = numbers)
        {
            BpfCalls.Write(attribute, 0, interfaceIndex);
            BpfCalls.Write(attribute, 4, (int)hook);
            BpfCalls.Write(attribute, 16, first);
            BpfCalls.Write(attribute, 24, atMost);
            if (BpfCalls.Call(QueryCommand, attribute) < 0)
                return null;
        }

        foreach (int number in numbers[..BinaryPrimitives.ReadInt32LittleEndian(attribute[24..])])
        {
            if (BpfCalls.Open(OpenCommand, number) is not { } descriptor)
                continue;
            if (NameOf(descriptor).StartsWith(Prefix, StringComparison.Ordinal))
                return new BpfProgram(descriptor);
            LibC.Close(descriptor);
        }
        return null;
    }

    /// <summary>Attaches the program to an interface, in the place of an earlier one of the daemon's. Packets meet the old or the
    /// new one, and never none.</summary>
    /// <exception cref="Win32Exception">The kernel is older than 6.6 (<c>EINVAL</c>), or the interface is gone.</exception>
    public void AttachTo(int interfaceIndex, BpfHook hook)
    {
        const int replace = 4;
        using BpfProgram? earlier = FindAt(interfaceIndex, hook);
        Span<byte> attribute = Place(stackalloc byte[BpfCalls.AttributeLength], interfaceIndex, hook);
        if (earlier is not null)
        {
            BpfCalls.Write(attribute, 12, replace);
            BpfCalls.Write(attribute, 16, earlier.Descriptor);
        }
        LibC.Check(BpfCalls.Call(AttachCommand, attribute), $"attaching to interface {interfaceIndex}");
    }

    /// <summary>Takes the program off an interface; that it is not there is no error.</summary>
    public void DetachFrom(int interfaceIndex, BpfHook hook) =>
        _ = BpfCalls.Call(DetachCommand, Place(stackalloc byte[BpfCalls.AttributeLength], interfaceIndex, hook));

    /// <summary>Runs the program once on an Ethernet frame of at most 3 KB, in the calling thread's network namespace.</summary>
    /// <returns>Whether it ran and returned 0.</returns>
    public bool TryRun(ReadOnlySpan<byte> frame)
    {
        Span<byte> attribute = stackalloc byte[BpfCalls.AttributeLength];
        attribute.Clear();
        fixed (byte* bytes = frame)
        {
            BpfCalls.Write(attribute, 0, Descriptor);
            BpfCalls.Write(attribute, 8, frame.Length);
            BpfCalls.Write(attribute, 16, bytes);
            return BpfCalls.Call(RunCommand, attribute) >= 0 && BinaryPrimitives.ReadInt32LittleEndian(attribute[4..]) == 0;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => LibC.Close(Descriptor);

    private Span<byte> Place(Span<byte> attribute, int interfaceIndex, BpfHook hook)
    {
        attribute.Clear();
        BpfCalls.Write(attribute, 0, interfaceIndex);
        BpfCalls.Write(attribute, 4, Descriptor);
        BpfCalls.Write(attribute, 8, (int)hook);
        return attribute;
    }

    private static string NameOf(int descriptor)
    {
        // The beginning of struct bpf_prog_info, up to the name.
        Span<byte> described = stackalloc byte[80];
        described.Clear();
        BpfCalls.Describe(descriptor, described);
        return BpfCalls.ReadName(described[64..]);
    }
}
