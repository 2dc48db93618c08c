using System.Runtime.InteropServices;

namespace VersionManager.Kernel.Native;

/// <summary>What differs between processor architectures, and is not in Tmds.LibC.</summary>
/// <param name="Loader">The path of glibc's dynamic loader.</param>
/// <param name="BpfCall">The system call number of bpf(2), for which glibc has no function.</param>
/// <param name="SeccompArchitectures">libseccomp's names of the system call tables that a process can reach. A filter must cover
/// all of them, since 32-bit programs use other numbers.</param>
/// <param name="Accept">What intercepting accept(2) needs.</param>
internal sealed record Platform(string Loader, int BpfCall, IReadOnlyList<string> SeccompArchitectures, AcceptNumbers Accept)
{
    /// <summary>The platform of this process.</summary>
    public static Platform Current { get; } =
        RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => new("/lib64/ld-linux-x86-64.so.2", 321, ["x86_64", "x86", "x32"], new(0xc000003e, 317, 43, 288)),
            Architecture.Arm64 => new("/lib/ld-linux-aarch64.so.1", 280, ["aarch64", "arm"], new(0xc00000b7, 277, 202, 242)),
            var other => throw new PlatformNotSupportedException($"Nodes must be x86-64 or arm64, but this one is {other}."),
        };
}

/// <summary>The AUDIT_ARCH value of native programs, and the system call numbers of seccomp, accept and accept4.</summary>
internal sealed record AcceptNumbers(uint Architecture, int Seccomp, uint Plain, uint WithFlags);
