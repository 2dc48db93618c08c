using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>A Sentinel of the host. Its configuration's path is null, and the text empty, unless a unit names the file.</summary>
internal sealed record HostSentinel(int Id, string User, string? Unit, string? Config, string Text, Binding Binding)
{
    public static readonly Rule SentinelWithoutUnit = Rule.Refusal(
        "The server and its Sentinel each need a systemd unit that names their .conf file."
    );
    public static readonly Rule SharedSentinel = Rule.Refusal(
        "{unit} monitors several primaries.",
        "Give this one Sentinels of its own."
    );
    public static readonly Rule SeveralSentinels = Rule.Refusal(
        "Both {unit} and {other} monitor the server.",
        "A node can have one Sentinel."
    );
    public static readonly Rule SentinelOfOtherUser = Rule.Refusal("{unit} must run as {user}, like the server.");
    public static readonly Rule SentinelNotImported = Rule.Warning(
        Harm.Loss,
        "Sentinel runs on other hosts. If a pause exceeds its down-after time, it fails over, and writes can be lost.",
        "Stop those Sentinels meanwhile, or give this host one."
    );
    public static readonly Rule SentinelConfined = Rule.Warning(
        Harm.WrongResult,
        "Sentinel loses its Unix socket, and its scripts run in the guest, where they cannot change the host.",
        "Remove those lines from its configuration, and restart it."
    );

    private IEnumerable<List<string>> Lines =>
        HostConfig.Parse(Text).Named("sentinel", "unixsocket").Select(line => Words.Split(line.ToLowerInvariant()));

    private string[] MonitoredPorts => [.. from words in Lines where words is [_, "monitor", _, _, _, ..] select words[4]];

    /// <summary>Judges the host's Sentinels for a server that some Sentinel monitors.</summary>
    public static IEnumerable<Finding> Check(HostSentinel[] all, Service service, ServerFacts server) =>
        all.Any(sentinel => sentinel.Config is null || service.Unit is null)
            ? [SentinelWithoutUnit.Of()]
            : Array.FindAll(all, sentinel => sentinel.Monitors(server)) switch
            {
                [] => [SentinelNotImported.Of()],
                [var only] => only.Binding.Check().Concat(only.Check(service)),
                [var first, var second, ..] => [SeveralSentinels.Of(first.Unit, second.Unit)],
            };

    public bool Monitors(ServerFacts server) =>
        MonitoredPorts
            .Intersect([server.Info.IsPrimary ? $"{server.Port}" : server.Info["master_port"], server["tls-port"]])
            .Any();

    private IEnumerable<Finding> Check(Service service)
    {
        if (MonitoredPorts.Length > 1)
            yield return SharedSentinel.Of(Unit);
        if (User != service.Account.User)
            yield return SentinelOfOtherUser.Of(Unit, service.Account.User);
        yield return Finding.Note(
            $"Sentinel runs in the guest, and keeps its state in {service.Data}. Change it with SENTINEL SET."
        );
        if (Lines.Any(words => words is ["unixsocket", ..] or [_, "notification-script" or "client-reconfig-script", ..]))
            yield return SentinelConfined.Of();
    }
}
