using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Sockets;

namespace VersionManager.ProxyService.Routes;

/// <summary>Which of the configured paths work on this kernel.</summary>
/// <param name="Offload">Whether the kernel may carry flows between nodes.</param>
/// <param name="Ip6">Whether guests may have IPv6.</param>
/// <param name="Fault">Why guests cannot reach their peers at all; null if they can.</param>
/// <param name="Fallbacks">A warning for each configured path that is turned off.</param>
internal sealed record KernelSupport(bool Offload, bool Ip6, string? Fault, IReadOnlyList<string> Fallbacks)
{
    /// <summary>A kernel on which everything works.</summary>
    public static KernelSupport Full { get; } = new(Offload: true, Ip6: true, Fault: null, []);

    /// <summary>Whether the host can accept clients for imported servers.</summary>
    public AcceptSupport HostListeners { get; init; } = AcceptSupport.None;

    /// <summary>Probes the configured paths.</summary>
    /// <param name="offload">Whether offload is configured.</param>
    /// <param name="ip6">Whether IPv6 is configured.</param>
    /// <param name="run">Runs a probe, as <see cref="KernelProbe.Run"/> does.</param>
    public static KernelSupport Probe(bool offload, bool ip6, Func<KernelProbe, string?> run)
    {
        const string advice = "Use another kernel or nftables version, and restart the daemon.";
        string? fault = run(KernelProbe.Relay) is { } relay
            ? $"The kernel failed the relay probe ({relay}), so traffic between guests is dropped. {advice}"
            : null;
        var support = new KernelSupport(offload, ip6, fault, []);
        if (offload && run(KernelProbe.Offload) is { } translation)
            support = support with
            {
                Offload = false,
                Fallbacks = [$"The kernel failed the offload probe ({translation}), so all traffic uses the relay. {advice}"],
            };
        if (ip6 && !support.Offload)
            return support.WithoutIp6("Guests have no IPv6: it needs offload, which is off.");
        return ip6 && run(KernelProbe.FlowLabels) is { } labels
            ? support.WithoutIp6($"Guests have no IPv6: the kernel failed the flow label probe ({labels}). {advice}")
            : support;
    }

    /// <summary>The same with IPv6 turned off.</summary>
    public KernelSupport WithoutIp6(string warning) => this with { Ip6 = false, Fallbacks = [.. Fallbacks, warning] };
}
