using System.Globalization;
using VersionManager.Contracts;

namespace VersionManager.Guests.Model;

/// <summary>Where guests' files are, how long guests may take, and their limits.</summary>
public sealed record GuestOptions
{
    /// <summary>The beginning of the names of all guests in namespaces; the node's id and the slot follow.</summary>
    public const string NamePrefix = "vm-";

    /// <summary>The file of this process, even after an upgrade has replaced it.</summary>
    internal const string OwnFile = "/proc/self/exe";

    /// <summary>The node's id, of lower-case letters and digits. It is in the names of what guests share with other nodes of one
    /// machine.</summary>
    public required string NodeId { get; init; }

    /// <summary>The data folder, for what outlasts a restart of the host.</summary>
    public string DataFolder { get; init; } = WellKnown.DataFolder;

    /// <summary>The folder for what does not outlast it.</summary>
    public string RunFolder { get; init; } = "/run/vmproxy";

    /// <summary>The daemon's program, which launches guests.</summary>
    public string DaemonPath { get; init; } = Environment.ProcessPath ?? WellKnown.DaemonPath;

    /// <summary>The daemon's file that contains the guests' agent.</summary>
    public string AgentSource { get; init; } = OwnFile;

    /// <summary>How long a guest may take to boot.</summary>
    public TimeSpan BootTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long the root file system that a release brings along may take to be unpacked.</summary>
    public TimeSpan UnpackTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long the release may take to be installed or started in a guest.</summary>
    public TimeSpan StepTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a starting daemon waits for a guest that it cannot adopt to shut down.</summary>
    public TimeSpan RecoveryStopTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long the application must run to count as started; one that ends sooner has failed to start.</summary>
    public TimeSpan ObservedStart { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The size in bytes at which a guest's log begins again; the log before is kept beside it as
    /// <c>log.1</c>.</summary>
    public long LogLimit { get; init; } = 16 << 20;

    /// <summary>The memory of a User-mode Linux guest whose release does not say, in bytes.</summary>
    public long UmlMemory { get; init; } = 256L << 20;

    /// <summary>How many files each process of a guest may have open.</summary>
    public int OpenFiles { get; init; } = 65536;

    /// <summary>How many processes and threads a guest may have. User-mode Linux has its own limit.</summary>
    public int Processes { get; init; } = 4096;

    /// <summary>How much a guest may write outside of its state, in the host's memory: a size as tmpfs(5) has it.</summary>
    public string Scratch { get; init; } = "25%";

    /// <summary>Further folders of the host that guests find empty.</summary>
    public IReadOnlyList<string> Hidden { get; init; } = [];

    /// <summary>The ports of the node, as <c>tcp/5432</c>, that releases may have in <c>hostPorts</c>; null for all.</summary>
    public IReadOnlyList<string>? HostPorts { get; init; }

    /// <summary>The settings and secrets of applications; null for none.</summary>
    public IGuestSettings? Settings { get; init; }

    /// <summary>The granted disks, shared folders and sockets; null for none.</summary>
    public IGuestGrants? Grants { get; init; }

    /// <summary>The name that <c>runc</c> and <c>ip netns</c> have for the guest in a slot, if it is in namespaces.</summary>
    public string NameOf(int slot) => string.Create(CultureInfo.InvariantCulture, $"{NamePrefix}{NodeId}-{slot}");
}
