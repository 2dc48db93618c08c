using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Handovers;
using VersionManager.Recipes.Redis.Phases;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Tests;

/// <summary>Varies facts that were recorded from Redis 7.0.15, and then cut down to the fields that matter.</summary>
internal static class RedisCases
{
    public const string OfReplica = "role:slave master_host:a master_port:6379 master_link_status:up slave_read_only:1";

    public static readonly ImportFacts Found = Recorded.Facts<ImportFacts>("Redis/import.json");
    public static readonly AccessComparison Pair = Recorded.Facts<AccessComparison>("Redis/switch.json");

    public static void Expect<T>(Func<T, IEnumerable<Finding>> decide, params (string Ids, T Facts)[] cases) =>
        Assert.All(Enumerable.Range(0, cases.Length), row => Assert.Equal(cases[row].Ids, decide(cases[row].Facts).Ids()));

    public static void Expect(params (string Ids, IEnumerable<Finding> Actual)[] cases) => Expect(actual => actual, cases);

    public static Hook HookOf(params string[] variables) =>
        new(variables.Select(pair => pair.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]), TextWriter.Null);

    public static ClusterNode Node(string host, int port, string flags = "master", string slots = "") =>
        ClusterNode.Parse($"{host}{port} {host}:{port}@1{port} {flags} - 0 0 1 connected{slots}")[0];

    public static Info Saying(this Info info, string fields) => new($"{info.Text}{fields.Replace(" ", "\r\n")}\r\n");

    public static ServerFacts Saying(this ServerFacts server, string fields) => server with { Info = server.Info.Saying(fields) };

    public static CheckedServer Saying(this CheckedServer server, string fields) =>
        server with
        {
            Info = server.Info.Saying(fields),
        };

    public static CheckedServer Hiding(this CheckedServer server, string command) => server with { Hidden = [command] };

    public static ImportFacts Saying(this ImportFacts facts, string fields) => facts.With(facts.Server.Saying(fields));

    public static ImportFacts With(this ImportFacts facts, string name, string value) =>
        facts.With(facts.Server.With(name, value));

    public static ImportFacts With(this ImportFacts facts, ServerFacts server) =>
        facts with
        {
            Unsaved = facts.Unsaved with { Server = server },
        };

    public static ImportFacts With(this ImportFacts facts, Service service) =>
        facts with
        {
            Unsaved = facts.Unsaved with { Service = service },
        };

    public static SettingsFacts With(this SettingsFacts facts, string name, string before, string after) =>
        facts with
        {
            Before = facts.Before with { Values = new(facts.Before.Values) { [name] = before } },
            After = facts.After with { Values = new(facts.After.Values) { [name] = after } },
        };

    public static ServerSettings Stating(this ServerSettings side, string name) =>
        side with
        {
            Stated = new() { [name] = side.Values[name] },
        };

    public static SettingsFacts Stating(this SettingsFacts facts, string name) =>
        facts with
        {
            After = facts.After.Stating(name),
        };
}
