using System.Globalization;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Protocol;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Processes;

namespace VersionManager.Agent;

/// <summary>What the first process of a User-mode Linux guest does before it is the agent: it mounts file systems and configures
/// the link. For guests in namespaces runc and the daemon do that.</summary>
internal static class UmlBoot
{
    private const string KernelInterface = "vec0",
        Interface = "eth0";

    /// <summary>Whether this process is in a User-mode Linux guest.</summary>
    public static bool IsHere => Environment.GetEnvironmentVariable(UmlVariables.Address) is not null;

    /// <summary>Mounts the guest's file systems and configures its link.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The kernel refused one of these.</exception>
    public static void Prepare()
    {
        const MountFlags data = MountFlags.NoSetUser | MountFlags.NoDevices;
        InterfaceCalls.PassBytesUnchanged(1);
        ProcessCalls.Mount("proc", "/proc", "proc", data | MountFlags.NoExecute, null);
        ProcessCalls.Mount("sysfs", "/sys", "sysfs", data | MountFlags.NoExecute | MountFlags.ReadOnly, null);
        File.CreateSymbolicLink("/dev/fd", "/proc/self/fd");
        File.CreateSymbolicLink("/dev/stdin", "/proc/self/fd/0");
        File.CreateSymbolicLink("/dev/stdout", "/proc/self/fd/1");
        File.CreateSymbolicLink("/dev/stderr", "/proc/self/fd/2");
        Folder("/dev/shm", "tmpfs", data, "mode=1777");
        Folder("/dev/pts", "devpts", MountFlags.NoSetUser | MountFlags.NoExecute, "newinstance,ptmxmode=0666,mode=0620,gid=5");
        // In the guest's own memory, and not by hostfs: there a file belongs to the user that runs the kernel, whoever makes it.
        ProcessCalls.Mount("tmpfs", "/tmp", "tmpfs", data, "mode=1777");
        ProcessCalls.Mount("tmpfs", "/run", "tmpfs", data, "mode=1777");
        Folder(GuestLayout.Folder, "hostfs", MountFlags.None, GuestLayout.Folder);

        string[] address = Environment.GetEnvironmentVariable(UmlVariables.Address)!.Split('/');
        IPAddress host = IPAddress.Parse(address[0]);
        int prefix = int.Parse(address[1], CultureInfo.InvariantCulture);
        int mtu = int.Parse(Environment.GetEnvironmentVariable(UmlVariables.Mtu)!, CultureInfo.InvariantCulture);
        File.WriteAllText("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
        InterfaceCalls.BringUp("lo");
        InterfaceCalls.Rename(KernelInterface, Interface);
        InterfaceCalls.Address(Interface, host, prefix, mtu);
        InterfaceCalls.BringUp(Interface);
        IPAddress daemon = IPAddress.Parse(WellKnown.DaemonAddress);
        InterfaceCalls.HostRoute(Interface, daemon);
        InterfaceCalls.HostRoute(Interface, IPAddress.Parse(WellKnown.PredecessorAddress), daemon);
        IPAddress gateway = IPAddress.Parse(Environment.GetEnvironmentVariable(UmlVariables.Gateway)!);
        if (!gateway.Equals(daemon) && !new IPNetwork(host, prefix).Contains(gateway))
            InterfaceCalls.HostRoute(Interface, gateway);
        InterfaceCalls.DefaultRoute(gateway);
    }

    private static void Folder(string path, string type, MountFlags flags, string options)
    {
        Directory.CreateDirectory(path);
        ProcessCalls.Mount(type, path, type, flags, options);
    }
}
