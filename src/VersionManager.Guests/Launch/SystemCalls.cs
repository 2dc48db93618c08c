using VersionManager.Kernel.Processes;
using static Tmds.Linux.LibC;

namespace VersionManager.Guests.Launch;

/// <summary>The system calls that a guest's processes cannot make: those by which programs have got out of containers, or that
/// are for the host's administration.</summary>
/// <remarks>
/// What container engines refuse by default, as a list of refusals: a call that is not here is allowed, so that a server goes on
/// that uses a newer one. Calls that place memory on processors are allowed too, which databases use. A call that is always
/// allowed costs tens of nanoseconds more: the kernel (from 5.11 on) has a bitmap of them.
/// </remarks>
internal static class SystemCalls
{
    private static readonly string[] Refused =
    [
        // Namespaces and mounts.
        .. Names(
            "unshare setns mount umount umount2 pivot_root move_mount open_tree fsopen fsconfig fsmount fspick mount_setattr"
        ),
        .. Names("open_by_handle_at quotactl quotactl_fd swapon swapoff sysfs"),
        // The kernel itself.
        .. Names("init_module finit_module delete_module create_module query_module get_kernel_syms kexec_load kexec_file_load"),
        .. Names(
            "reboot bpf perf_event_open lookup_dcookie syslog acct _sysctl iopl ioperm vm86 vm86old nfsservctl uselib ustat"
        ),
        // Parts of the kernel with a large surface, which servers do without.
        .. Names("userfaultfd io_uring_setup io_uring_enter io_uring_register fanotify_init"),
        // Keys are not in a namespace.
        .. Names("add_key request_key keyctl"),
        // The host's names, clock and terminals; other processes' descriptors.
        .. Names("sethostname setdomainname settimeofday stime clock_settime clock_settime64 vhangup kcmp pidfd_getfd"),
    ];

    /// <summary>The refusals.</summary>
    public static IReadOnlyList<RefusedCalls> All { get; } =
    [
        new(Refused, EPERM),
        new(["clone"], EPERM, new CallArgument(0, CallComparison.HasBits, (ulong)CLONE_NEWUSER)),
        // Its flags are out of a filter's reach; the C library then uses clone.
        new(["clone3"], ENOSYS),
        new(["socket"], EPERM, new CallArgument(0, CallComparison.Equal, (ushort)AF_VSOCK)),
    ];

    /// <summary>The calls that would get around <see cref="LaunchPlan.RefusesSetId"/>: openat2, whose mode a filter cannot
    /// read, and fchmodat2, which older versions of libseccomp cannot name. Programs fall back to openat and fchmodat.</summary>
    public static IReadOnlyList<uint> SetIdBypasses { get; } = [437, 452];

    /// <summary>The refusals for one guest.</summary>
    public static IReadOnlyList<RefusedCalls> For(LaunchPlan plan) =>
        plan.RefusesSetId ? [.. All, .. WithMode(UnixFileMode.SetUser), .. WithMode(UnixFileMode.SetGroup)] : All;

    // mkdir(2) ignores these bits.
    private static IEnumerable<RefusedCalls> WithMode(UnixFileMode mode)
    {
        // O_TMPFILE without its O_DIRECTORY, which differs between architectures.
        const int unnamedFile = 0x400000;
        yield return new(Names("chmod fchmod creat mknod"), EPERM, Has(1, (int)mode));
        yield return new(Names("fchmodat mknodat"), EPERM, Has(2, (int)mode));
        // Without one of these flags, the mode's register can hold anything.
        foreach (int creates in (int[])[O_CREAT, unnamedFile])
        {
            yield return new(["open"], EPERM, Has(1, creates), Has(2, (int)mode));
            yield return new(["openat"], EPERM, Has(2, creates), Has(3, (int)mode));
        }

        static CallArgument Has(int index, int bits) => new(index, CallComparison.HasBits, (ulong)bits);
    }

    private static string[] Names(string names) => names.Split(' ');
}
