using System.Text.Json;
using FakeNode;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Tests;

/// <summary>Two connected nodes with canned control APIs: n1 at 192.0.2.1 and n2 at 192.0.2.2. The application is web.</summary>
public sealed class CannedFleet(SshFixture ssh) : IAsyncLifetime
{
    private readonly List<(FakeHost Host, VmNode Node)> _nodes = [];

    internal RecordedOutput Output { get; private set; } = new();
    internal FleetWork Work => new(Output, 32, TestContext.Current.CancellationToken);
    internal NodeReference[] Nodes => [.. _nodes.Select(each => new NodeReference(each.Node))];
    internal VmNode First => _nodes[0].Node;

    /// <summary>The last path segment of each request that changes something, with its node.</summary>
    internal IEnumerable<string> Changes =>
        from each in _nodes
        from line in each.Host.Api!.Requests
        where !line.StartsWith("GET ", StringComparison.Ordinal) && !line.EndsWith("/plan", StringComparison.Ordinal)
        select $"{each.Node.Name} {line.Split('/')[^1]}";

    internal CannedApi this[int index] => _nodes[index].Host.Api!;

    public async ValueTask InitializeAsync()
    {
        foreach (string name in (string[])["n1", "n2"])
        {
            FakeHost host = await FakeHost.StartAsync(ssh.Ssh);
            NodeConnectOptions options = ssh.Options(host);
            _nodes.Add((host, new VmNode(await NodeConnection.OpenAsync(name, options, CancellationToken.None), options)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach ((FakeHost host, VmNode node) in _nodes)
        {
            node.Close();
            await host.DisposeAsync();
        }
    }

    /// <summary>Both nodes run 1.0 and 2.0. With an active version they use the cutover strategy, and can switch.</summary>
    internal void Reset(string? active = null, bool isClustered = false)
    {
        Output = new();
        foreach (int index in (int[])[0, 1])
        {
            this[index].Reset();
            this[index]
                .On(
                    "GET /v1/node",
                    $$"""
                    {"id":"{{index}}","hostName":"fake","address":"192.0.2.{{index + 1}}","uplink":"eth0","daemonVersion":"0.7.0",
                     "started":"2026-01-02T03:04:05Z","residentBytes":1,"isolations":[]}
                    """
                );
            this[index]
                .On(
                    "GET /v1/versions",
                    Versions(Known("1.0") with { IsDefault = active == "1.0" }, Known("2.0") with { IsDefault = active != "1.0" })
                );
            if (active is null)
                continue;
            this[index].On("GET /v1/traffic", Traffic(active, isClustered: isClustered));
            this[index]
                .On(
                    "POST /v1/traffic/web/plan",
                    $$"""
                    {"from":"{{active}}","to":"{{(active == "1.0" ? "2.0" : "1.0")}}","members":["192.0.2.{{index
                        + 1}}"],"isNeeded":true,
                     "excluded":[],"losesData":false,"maxPauseMilliseconds":10000,"notes":[]}
                    """
                );
        }
    }

    internal static AppVersionInfo Known(string version, AppVersionState state = AppVersionState.Running) =>
        Rollouts.Fleets.Known(Version.Parse(version), state);

    internal static CannedAnswer Versions(params IReadOnlyList<AppVersionInfo> versions) =>
        new(200, JsonSerializer.Serialize(versions, ContractsJson.Default.IReadOnlyListAppVersionInfo));

    /// <summary>A cutover of n1 from 1.0 to 2.0.</summary>
    internal static string Cutover(CutoverState state, string? reason = null) =>
        $$"""
            {"id":"00000000000000a1","application":"web","from":"1.0","to":"2.0","state":"{{state}}","phase":"Commit",
             "coordinator":"192.0.2.1","members":["192.0.2.1"],"started":"2026-01-02T03:04:05Z","pauseMilliseconds":120,
             "reason":{{JsonSerializer.Serialize(reason)}}}
            """;

    internal static CannedAnswer Traffic(string active, string? cutover = null, bool isClustered = false, string? pause = null) =>
        new(
            200,
            $$"""
            {"sequence":1,"items":[{"application":"web","active":"{{active}}","generation":0,"isExclusive":true,
             "isClustered":{{(isClustered ? "true" : "false")}},"isPaused":{{(pause is null ? "false" : "true")}},
             "reason":{{JsonSerializer.Serialize(pause)}},"members":[],"excluded":[],"cutover":{{cutover ?? "null"}}}]}
            """
        );

    /// <summary>A daemon that restarts. The HTTP client itself retries a few times.</summary>
    internal static IEnumerable<CannedAnswer> Outage => Enumerable.Repeat(new CannedAnswer(0), 8);
}
