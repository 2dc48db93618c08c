using System.Buffers.Binary;
using System.ComponentModel;
using System.Runtime.InteropServices;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Bpf;

/// <summary>What is done with an element of a map.</summary>
internal delegate void BpfElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

/// <summary>A map that programs and the daemon share. It lasts as long as a program or a descriptor of it.</summary>
internal sealed unsafe class BpfMap : IDisposable
{
    private const int CreateCommand = 0,
        LookupCommand = 1,
        UpdateCommand = 2,
        DeleteCommand = 3,
        NextNumberCommand = 12,
        OpenCommand = 14,
        LookupBatchCommand = 24;

    private BpfMap(int descriptor, BpfMapShape shape) => (Descriptor, Shape) = (descriptor, shape);

    /// <summary>Its descriptor.</summary>
    public int Descriptor { get; }

    /// <summary>What it can hold.</summary>
    public BpfMapShape Shape { get; }

    /// <summary>A new map.</summary>
    /// <exception cref="Win32Exception">The kernel has no such maps, or the process lacks the privilege.</exception>
    public static BpfMap Create(BpfMapShape shape, string name)
    {
        Span<byte> attribute = stackalloc byte[BpfCalls.AttributeLength];
        attribute.Clear();
        shape.WriteTo(attribute);
        BpfCalls.WriteName(attribute[28..], name);
        return new BpfMap(LibC.Check(BpfCalls.Make(CreateCommand, attribute), $"map {name}"), shape);
    }

    /// <summary>The map that programs of an earlier process still use; null where there is none of this name and shape.</summary>
    public static BpfMap? Find(BpfMapShape shape, string name)
    {
        Span<byte> attribute = stackalloc byte[BpfCalls.AttributeLength];
        // struct bpf_map_info
        Span<byte> described = stackalloc byte[40];
        attribute.Clear();
        while (BpfCalls.Call(NextNumberCommand, attribute) == 0)
        {
            int number = BinaryPrimitives.ReadInt32LittleEndian(attribute[4..]);
            BpfCalls.Write(attribute, 0, number);
            if (BpfCalls.Open(OpenCommand, number) is not { } descriptor)
                continue;
            BpfCalls.Describe(descriptor, described);
            if (BpfCalls.ReadName(described[24..]) == name && BpfMapShape.Of(described) == shape)
                return new BpfMap(descriptor, shape);
            LibC.Close(descriptor);
        }
        return null;
    }

    /// <summary>False when there is no such key.</summary>
    public bool TryLookup(ReadOnlySpan<byte> key, Span<byte> value)
    {
        fixed (
            byte* keyBytes = key,
                valueBytes = value
        )
            return Element(LookupCommand, keyBytes, valueBytes) == 0;
    }

    /// <summary>Adds or changes an element.</summary>
    /// <exception cref="Win32Exception">The map is full.</exception>
    public void Update(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        fixed (
            byte* keyBytes = key,
                valueBytes = value
        )
            LibC.Check(Element(UpdateCommand, keyBytes, valueBytes), "changing a map");
    }

    /// <summary>Deletes an element; a missing key is no error.</summary>
    public void Delete(ReadOnlySpan<byte> key)
    {
        fixed (byte* keyBytes = key)
            _ = Element(DeleteCommand, keyBytes, null);
    }

    /// <summary>Reads all elements of a hash map; those that come or go meanwhile may be missing. The map may be changed
    /// meanwhile.</summary>
    /// <exception cref="Win32Exception">The kernel is older than 5.6.</exception>
    public void ForEach(BpfElement action)
    {
        const int atOnce = 1024;
        int room = atOnce;
        // Where the kernel goes on; of the key's length at least.
        byte[] place = new byte[Math.Max(sizeof(int), Shape.KeyLength)];
        for (bool first = true, more = true; more; )
        {
            byte[] keys = new byte[room * Shape.KeyLength],
                values = new byte[room * Shape.ValueLength];
            int count = Read(place, first, keys, values, room, out int error);
            // One of the kernel's lists is longer than that.
            if (error == ENOSPC)
            {
                room *= 2;
                continue;
            }
            if (error != 0 && error != ENOENT)
                throw new Win32Exception(error, $"reading a map: {Marshal.GetPInvokeErrorMessage(error)}");
            for (int i = 0; i < count; i++)
                action(
                    keys.AsSpan(i * Shape.KeyLength, Shape.KeyLength),
                    values.AsSpan(i * Shape.ValueLength, Shape.ValueLength)
                );
            (first, more) = (false, error == 0);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => LibC.Close(Descriptor);

    private int Read(byte[] place, bool first, byte[] keys, byte[] values, int room, out int error)
    {
        Span<byte> attribute = stackalloc byte[BpfCalls.AttributeLength];
        attribute.Clear();
        fixed (
            byte* at = place,
                keyBytes = keys,
                valueBytes = values
        )
        {
            BpfCalls.Write(attribute, 0, first ? null : at);
            BpfCalls.Write(attribute, 8, at);
            BpfCalls.Write(attribute, 16, keyBytes);
            BpfCalls.Write(attribute, 24, valueBytes);
            BpfCalls.Write(attribute, 32, room);
            BpfCalls.Write(attribute, 36, Descriptor);
            error = BpfCalls.Call(LookupBatchCommand, attribute) < 0 ? Marshal.GetLastPInvokeError() : 0;
        }
        return BinaryPrimitives.ReadInt32LittleEndian(attribute[32..]);
    }

    private int Element(int command, byte* key, byte* value)
    {
        Span<byte> attribute = stackalloc byte[BpfCalls.AttributeLength];
        attribute.Clear();
        BpfCalls.Write(attribute, 0, Descriptor);
        BpfCalls.Write(attribute, 8, key);
        BpfCalls.Write(attribute, 16, value);
        return BpfCalls.Call(command, attribute);
    }
}
