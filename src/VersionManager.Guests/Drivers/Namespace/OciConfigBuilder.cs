using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Processes;

namespace VersionManager.Guests.Drivers.Namespace;

/// <summary>Says to runc what a guest is: the agent, in namespaces of its own, on the root that the launcher has
/// mounted.</summary>
internal static class OciConfigBuilder
{
    private const long CpuPeriodMicroseconds = 100_000;

    // What container engines commonly leave to root in a container: it may switch users and bind low ports, not reconfigure its
    // host.
    private static readonly string[] Capabilities =
    [
        "CAP_AUDIT_WRITE",
        "CAP_CHOWN",
        "CAP_DAC_OVERRIDE",
        "CAP_FOWNER",
        "CAP_FSETID",
        "CAP_KILL",
        "CAP_MKNOD",
        "CAP_NET_BIND_SERVICE",
        "CAP_NET_RAW",
        "CAP_SETFCAP",
        "CAP_SETGID",
        "CAP_SETPCAP",
        "CAP_SETUID",
        "CAP_SYS_CHROOT",
    ];

    public static OciConfig Build(Guest guest, LaunchPlan plan, string hostName, string networkNamespace, string controlGroup)
    {
        long? memory = GuestMemory.Parse(guest.Spec.Manifest.Memory);
        // A guest may not have more than its host: raising a limit is a privilege that the daemon need not have.
        long files = Math.Min(guest.Folders.Options.OpenFiles, ProcessLimits.MaximalOpenFiles());
        bool isShadow = guest.Spec.Shadow is not null;
        // With raw sockets, a shadow could forge a source address that passes while its link's rules are flushed.
        string[] capabilities = isShadow ? [.. Capabilities.Except(["CAP_NET_RAW"])] : Capabilities;
        // An agent that stays root must reach the sockets of a server that changes its user.
        if (guest.Spec.UsesHostListeners)
            capabilities = [.. capabilities, "CAP_SYS_PTRACE"];
        return new OciConfig(
            "1.0.2",
            new OciProcess(
                Terminal: false,
                new OciUser(0, 0),
                [.. AgentProgram.CommandLine(guest.Spec.Manifest), "init"],
                AgentEnvironment,
                "/",
                new OciCapabilities(capabilities, capabilities, capabilities),
                [new OciLimit("RLIMIT_NOFILE", files, files)],
                NoNewPrivileges: true,
                isShadow ? ShadowSpec.OomScore : null
            ),
            new OciRoot(Path.Combine(guest.Folders.MountPoint, "root"), Readonly: false),
            hostName,
            [
                new("/proc", "proc", "proc", ["nosuid", "noexec", "nodev"]),
                new("/dev", "tmpfs", "tmpfs", ["nosuid", "strictatime", "mode=755", "size=65536k"]),
                new("/dev/pts", "devpts", "devpts", ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"]),
                new(
                    "/dev/shm",
                    "tmpfs",
                    "shm",
                    ["nosuid", "noexec", "nodev", "mode=1777", "size=" + guest.Folders.Options.Scratch]
                ),
                new("/dev/mqueue", "mqueue", "mqueue", ["nosuid", "noexec", "nodev"]),
                new("/sys", "sysfs", "sysfs", ["nosuid", "noexec", "nodev", "ro"]),
                // Runtimes read their limits here. The cgroup namespace hides all groups but the guest's own.
                new("/sys/fs/cgroup", "cgroup", "cgroup", ["nosuid", "noexec", "nodev", "ro"]),
            ],
            new OciLinux(
                [
                    new("pid", null),
                    new("ipc", null),
                    new("uts", null),
                    new("mount", null),
                    new("cgroup", null),
                    new("network", "/run/netns/" + networkNamespace),
                ],
                controlGroup,
                new OciResources(
                    [new OciDevice(false, null, null, null, "rwm")],
                    memory is { } limit ? new OciMemory(limit) : null,
                    guest.Spec.Manifest.Cpus is { } cpus
                        ? new OciCpu((long)Math.Round(cpus * CpuPeriodMicroseconds), CpuPeriodMicroseconds)
                        : null,
                    new OciPids(guest.Folders.Options.Processes / (isShadow ? 2 : 1))
                ),
                OciFilter.Allowing(plan, guest.Spec.UsesHostListeners ? ["pidfd_getfd"] : []),
                [
                    "/proc/acpi",
                    "/proc/kcore",
                    "/proc/keys",
                    "/proc/latency_stats",
                    "/proc/timer_list",
                    "/proc/timer_stats",
                    "/proc/sched_debug",
                    "/proc/scsi",
                    "/sys/firmware",
                    .. UnitPaths.Masked(guest),
                ],
                [
                    "/proc/asound",
                    "/proc/bus",
                    "/proc/fs",
                    "/proc/irq",
                    "/proc/sys",
                    "/proc/sysrq-trigger",
                    .. UnitPaths.ReadOnly(guest),
                ],
                guest.Link.GuestSettings.Concat(guest.Spec.UsesHostListeners ? BindAnyAddress() : []).ToDictionary()
            )
        );
    }

    // The server binds the host's other addresses too, which shows the daemon where to listen. The kernel may lack IPv6.
    private static IEnumerable<KeyValuePair<string, string>> BindAnyAddress() =>
        from family in (string[])["ipv4", "ipv6"]
        where Directory.Exists($"/proc/sys/net/{family}")
        select KeyValuePair.Create($"net.{family}.ip_nonlocal_bind", "1");

    /// <summary>The agent's own environment: it lives as long as the guest and does little, so it is kept small.</summary>
    public static IReadOnlyList<string> AgentEnvironment { get; } =
    ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DOTNET_GCHeapHardLimit=0x2000000", "DOTNET_GCgen0size=0x100000"];
}
