using VersionManager.Kernel.Tools;

namespace VersionManager.Kernel.Sockets;

/// <summary>Whether an agent on this host can intercept its server's accept calls, and reach that server's sockets.</summary>
/// <param name="HasFilter">Whether the kernel loads the filter of an <see cref="AcceptInterceptor"/>.</param>
/// <param name="ReadPtraceScope">Reads Yama's setting, which can change at any time; null without Yama.</param>
internal sealed record AcceptSupport(bool HasFilter, Func<string?> ReadPtraceScope)
{
    public static AcceptSupport None { get; } = new(HasFilter: false, () => null);

    /// <summary>Why an agent cannot do that now, and the remedy; null if it can.</summary>
    public string? Obstacle
    {
        get
        {
            if (!HasFilter)
                return "the kernel refuses the agent's seccomp filter. Boot Linux 5.19 or later.";
            string? scope = ReadPtraceScope();
            if (scope is null or "0" or "1")
                return null;
            string now = scope == "2" ? "run 'sysctl kernel.yama.ptrace_scope=1'" : "reboot";
            return $"kernel.yama.ptrace_scope is {scope}. Set it to 1 in /etc/sysctl.d, and {now}.";
        }
    }

    public static AcceptSupport Probe() =>
        new(AcceptInterceptor.CanInstall(), () => SystemSettings.Read("kernel/yama/ptrace_scope"));

    /// <summary>The <see cref="Obstacle"/> as a message about an application whose clients the host accepts.</summary>
    public string? DescribeFor(string application) =>
        Obstacle is { } obstacle ? $"New clients of '{application}' are not served, because {obstacle}" : null;
}
