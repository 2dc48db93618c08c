using System.Text.Json.Nodes;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>What an import stores for its later phases and the export. Hosts keep it, so the format stays.</summary>
internal sealed record Origin(
    string Account,
    string Program,
    string Data,
    Endpoint Client,
    Endpoint Peer,
    MemberOptions Options,
    IReadOnlyList<string>? Start
)
{
    public static Origin? Find(Hook hook) => hook["ORIGIN_DATA"] is null ? null : Read(hook);

    public static Origin Read(Hook hook) =>
        new(
            hook.Require("ORIGIN_ACCOUNT"),
            hook.Require("ORIGIN_PROGRAM"),
            hook.Require("ORIGIN_DATA"),
            Address($"{hook["ORIGIN_HOST"]}:{hook["ORIGIN_PORT"]}"),
            Address(hook.Require("ORIGIN_PEER")),
            MemberOptions.Parse(hook.Require("ORIGIN_OPTIONS").Split('\n')),
            hook["ORIGIN_START"] is string start ? [.. JsonNode.Parse(start)!.AsArray().GetValues<string>()] : null
        );

    public Dictionary<string, string> ToVariables() =>
        new()
        {
            ["ORIGIN_ACCOUNT"] = Account,
            ["ORIGIN_PROGRAM"] = Program,
            ["ORIGIN_DATA"] = Data,
            ["ORIGIN_PEER"] = $"{Peer}",
            ["ORIGIN_HOST"] = Client.Host,
            ["ORIGIN_PORT"] = $"{Client.Port}",
            ["ORIGIN_OPTIONS"] = string.Join('\n', Options.Lines),
            ["ORIGIN_START"] = Start is null ? "" : new JsonArray([.. Start.Select(word => (JsonNode)word)]).ToJsonString(),
        };

    private static Endpoint Address(string text) =>
        Endpoint.Parse(text) ?? throw new HookException($"The stored address '{text}' has no port.");
}
