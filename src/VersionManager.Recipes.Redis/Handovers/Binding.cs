using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>The TCP listeners of a server or Sentinel, and the host's IPv4 addresses without loopback.</summary>
internal sealed record Binding(Listener[] Listeners, string[] HostAddresses)
{
    public const string Loopback = "127.0.0.1";

    public static readonly Rule NoTcpPort = Rule.Refusal(
        "The server has no TCP port, so it needs a Unix socket and a systemd unit."
    );
    public static readonly Rule SomeAddresses = Rule.Refusal(
        "The server listens on {address}:{port}, but a guest serves either 127.0.0.1 or every address of its node.",
        "Restrict the port in the host's firewall, and then run CONFIG SET bind '* -::*'. For Sentinel, edit its file."
    );

    /// <inheritdoc cref="HostRules.ForwardsClients"/>
    public bool IsForwarded { get; init; } = true;

    /// <summary>Whether it names addresses other than loopback. <see cref="Check"/> requires all of them then.</summary>
    public bool IsWide => Named.Length > 0;

    /// <summary>The Unix socket of a unit's server that has no TCP port.</summary>
    public string? OnlySocket { get; init; }

    /// <summary>Where it responds.</summary>
    public string Address => OnlySocket ?? TcpAddress;

    private string TcpAddress => IsWide && !Listeners.Any(listener => listener.Address == Loopback) ? HostAddresses[0] : Loopback;

    public int[] Ports => [.. Listeners.Select(listener => listener.Port).Distinct().Order()];

    private Listener[] Named =>
        Array.FindAll(Listeners, listener => listener.Address is not (Loopback or "0.0.0.0" or "*" or "::" or "::1"));

    public static Binding Observe(int process) =>
        new([.. Listener.All().Where(listener => listener.Process == process && listener.Port > 0)], Listener.HostAddresses());

    public IEnumerable<Finding> Check()
    {
        bool servesAll = HostAddresses.Length > 0 && HostAddresses.All(address => Listeners.Any(each => each.Serves(address)));
        return Listeners is [] && OnlySocket is null ? [NoTcpPort.Of()]
            : Named.FirstOrDefault(listener => listener.Address.Contains(':')) is { } ipv6
                ? [SomeAddresses.Of($"[{ipv6.Address}]", ipv6.Port)]
            : Named is [var first, ..] && !servesAll ? [SomeAddresses.Of(first.Address, first.Port)]
            : [];
    }
}
