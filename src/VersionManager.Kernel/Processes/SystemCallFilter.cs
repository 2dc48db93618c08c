using System.ComponentModel;
using System.Runtime.InteropServices;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Processes;

/// <summary>System calls that a process cannot make.</summary>
/// <param name="Names">The calls' names.</param>
/// <param name="Error">The error (errno) that they end with.</param>
/// <param name="When">The conditions that must all hold, each on another argument.</param>
internal sealed record RefusedCalls(IReadOnlyList<string> Names, int Error, params CallArgument[] When);

/// <summary>A condition on a system call's argument.</summary>
/// <param name="Index">Which argument, from 0.</param>
/// <param name="Is">How it is compared.</param>
/// <param name="Value">What it is compared with.</param>
internal sealed record CallArgument(int Index, CallComparison Is, ulong Value);

/// <summary>How an argument is compared; the values are libseccomp's.</summary>
internal enum CallComparison
{
    /// <summary>It is another value.</summary>
    Other = 1,

    /// <summary>It is the value.</summary>
    Equal = 4,

    /// <summary>It has the value's bits.</summary>
    HasBits = 7,
}

/// <summary>Takes system calls from this thread, and from the program that it becomes, for good. By libseccomp, which systemd and
/// <c>runc</c> use too.</summary>
internal static unsafe partial class SystemCallFilter
{
    private const string Library = "libseccomp.so.2";
    private const uint Allow = 0x7fff0000,
        Refuse = 0x00050000;

    /// <summary>Loads the filter. The process must have no way to gain privileges, or be root.</summary>
    /// <exception cref="Win32Exception">The kernel or the library does not take it.</exception>
    /// <exception cref="DllNotFoundException">The host lacks the library.</exception>
    public static void Load(IEnumerable<RefusedCalls> refused)
    {
        nint filter = Begin(Allow);
        try
        {
            foreach (string architecture in Platform.Current.SeccompArchitectures)
                Check(AddArchitecture(filter, ResolveArchitecture(architecture)));
            foreach (RefusedCalls calls in refused)
            {
                Condition[] conditions = [.. calls.When.Select(when => new Condition(when))];
                foreach (int number in calls.Names.Select(Resolve).Where(number => number != -1))
                    Check(AddRule(filter, Refuse | (uint)calls.Error, number, (uint)conditions.Length, conditions));
            }
            Check(LoadNative(filter));
        }
        finally
        {
            End(filter);
        }
    }

    /// <summary>Makes a call fail with ENOSYS, as on an older kernel. It goes by number, because libseccomp and runc silently
    /// skip a name that they do not know. The process must be root.</summary>
    /// <param name="number">424 or higher: those are the same on every architecture.</param>
    /// <exception cref="Win32Exception">The kernel does not take the filter.</exception>
    public static void Remove(uint number)
    {
        const uint x32Bit = 0x40000000;
        const int setSeccomp = 22,
            filterMode = 2;
        FilterInstruction* instructions = stackalloc FilterInstruction[]
        {
            new(FilterCode.LoadWord, 0),
            new(FilterCode.And, ~x32Bit),
            new(FilterCode.JumpIfEqual, number, ifFalse: 1),
            new(FilterCode.Return, Refuse | (uint)ENOSYS),
            new(FilterCode.Return, Allow),
        };
        var program = new FilterProgram(5, instructions);
        LibC.Check(ProcessCalls.ControlNative(setSeccomp, filterMode, (nuint)(&program), 0, 0), "seccomp");
    }

    private static void Check(int result)
    {
        if (result < 0 && result != -EEXIST)
            throw new Win32Exception(-result, $"seccomp: {Marshal.GetPInvokeErrorMessage(-result)}");
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly struct Condition(CallArgument argument)
    {
        public readonly uint Index = (uint)argument.Index;
        public readonly int Comparison = (int)argument.Is;

        // Of bits: first which ones, then what they are.
        public readonly ulong First = argument.Value;
        public readonly ulong Second = argument.Value;
    }

    [LibraryImport(Library, EntryPoint = "seccomp_init")]
    private static partial nint Begin(uint action);

    [LibraryImport(Library, EntryPoint = "seccomp_arch_resolve_name", StringMarshalling = StringMarshalling.Utf8)]
    private static partial uint ResolveArchitecture(string name);

    [LibraryImport(Library, EntryPoint = "seccomp_arch_add")]
    private static partial int AddArchitecture(nint filter, uint architecture);

    [LibraryImport(Library, EntryPoint = "seccomp_syscall_resolve_name", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Resolve(string name);

    [LibraryImport(Library, EntryPoint = "seccomp_rule_add_array")]
    private static partial int AddRule(nint filter, uint action, int call, uint count, ReadOnlySpan<Condition> conditions);

    [LibraryImport(Library, EntryPoint = "seccomp_load")]
    private static partial int LoadNative(nint filter);

    [LibraryImport(Library, EntryPoint = "seccomp_release")]
    private static partial void End(nint filter);
}
