namespace VersionManager.Kernel.Native;

/// <summary>struct sock_fprog: a classic BPF program, for a socket or for seccomp.</summary>
internal readonly unsafe struct FilterProgram(ushort length, FilterInstruction* instructions)
{
    public readonly ushort Length = length;
    public readonly FilterInstruction* Instructions = instructions;
}

/// <summary>struct sock_filter. A jump gives the number of instructions to skip.</summary>
internal readonly struct FilterInstruction(FilterCode code, uint operand = 0, byte ifTrue = 0, byte ifFalse = 0)
{
    public readonly FilterCode Code = code;
    public readonly byte IfTrue = ifTrue;
    public readonly byte IfFalse = ifFalse;
    public readonly uint Operand = operand;
}

internal enum FilterCode : ushort
{
    Return = 0x06,
    CopyToIndex = 0x07,
    JumpIfEqual = 0x15,
    LoadWord = 0x20,
    LoadHalfWord = 0x28,
    JumpIfAboveIndex = 0x2d,
    LoadByte = 0x30,
    JumpIfAnyBit = 0x45,
    And = 0x54,
    ShiftRight = 0x74,
    LoadLength = 0x80,
}
