using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>What a member's /metrics page says about its process.</summary>
internal sealed partial class Metrics(string text)
{
    public long Writes => Sum(WriteCounter());

    /// <summary>The alarm does not block these requests, and they change no revision.</summary>
    public long AuthChanges => Sum(AuthCounter());

    /// <summary>Counts the changes to users and roles. Zero before etcd 3.3.21 and 3.4.8.</summary>
    public long AuthRevision => Sum(AuthGauge());

    /// <summary>In bytes; zero if unknown.</summary>
    public long Quota => Sum(QuotaGauge());

    public static Metrics Of(Server server) => new(server.Clients.Get("/metrics"));

    private static double ValueOf(string line) =>
        double.TryParse(line.Split(' ')[^1], CultureInfo.InvariantCulture, out double value)
            ? value
            : throw new HookException($"Cannot read etcd's metric '{line}'.");

    [GeneratedRegex("^grpc_server_started_total.*method=\"(Put|DeleteRange|Txn|Compact|LeaseGrant|LeaseRevoke)\"")]
    private static partial Regex WriteCounter();

    [GeneratedRegex("^grpc_server_started_total.*method=\"(Auth(En|Dis)able|(User|Role)(Add|Delete|Change|Grant|Revoke))")]
    private static partial Regex AuthCounter();

    [GeneratedRegex("^etcd_debugging_auth_revision ")]
    private static partial Regex AuthGauge();

    [GeneratedRegex("^etcd_server_quota_backend_bytes ")]
    private static partial Regex QuotaGauge();

    private long Sum(Regex pattern) => (long)text.Split('\n').Where(line => pattern.IsMatch(line)).Sum(ValueOf);
}
