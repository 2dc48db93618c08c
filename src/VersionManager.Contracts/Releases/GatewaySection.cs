using System.Text.Json;

namespace VersionManager.Contracts.Releases;

/// <summary>Reads and writes the <c>gateway</c> section of <c>release.json</c>.</summary>
internal static class GatewaySection
{
    private static readonly string[] Fields =
    [
        "listen",
        "upstream",
        "protocol",
        "reads",
        "writes",
        "older",
        "timeoutSeconds",
        "ordered",
        "program",
        "translator",
        "assets",
        "assetHeaders",
    ];

    private static readonly string[] TranslatorFields = ["upstream", "answers"];

    private static readonly string[] RuleFields = ["method", "path"];

    public static GatewayManifest? Read(ReleaseCursor release)
    {
        if (release.Section("gateway", Fields) is not { } fields)
            return null;
        fields.Require(fields["program"].ValueKind == JsonValueKind.Undefined ? ["listen", "upstream"] : ["listen"]);
        return new GatewayManifest
        {
            Listen = fields.String("listen") ?? "",
            Upstream = fields.ClampedInteger("upstream") ?? 0,
            Protocol = fields.String("protocol"),
            Reads = Rules(fields, "reads") ?? GatewayManifest.DefaultReads,
            Writes = Rules(fields, "writes") ?? GatewayManifest.DefaultWrites,
            Older = Statuses(fields) ?? GatewayManifest.DefaultOlder,
            TimeoutSeconds = fields.ClampedInteger("timeoutSeconds") ?? GatewayManifest.DefaultTimeoutSeconds,
            Ordered = fields.Flag("ordered") ?? true,
            Program = fields.Strings("program"),
            Translator = Translator(fields),
            Assets = fields.Section("assets", known: null)?.Map(),
            AssetHeaders = fields.Section("assetHeaders", known: null)?.Map(),
        };
    }

    public static void Write(Utf8JsonWriter json, GatewayManifest gateway)
    {
        json.WriteStartObject("gateway");
        json.WriteString("listen", gateway.Listen);
        if (gateway.Upstream != 0)
            json.WriteNumber("upstream", gateway.Upstream);
        if (gateway.Protocol is { } protocol)
            json.WriteString("protocol", protocol);
        Write(json, "reads", gateway.Reads);
        Write(json, "writes", gateway.Writes);
        json.WriteStartArray("older");
        foreach (int status in gateway.Older)
            json.WriteNumberValue(status);
        json.WriteEndArray();
        json.WriteNumber("timeoutSeconds", gateway.TimeoutSeconds);
        json.WriteBoolean("ordered", gateway.Ordered);
        ReleaseManifestWriter.Strings(json, "program", gateway.Program);
        Write(json, "assets", gateway.Assets);
        Write(json, "assetHeaders", gateway.AssetHeaders);
        if (gateway.Translator is { } translator)
        {
            json.WriteStartObject("translator");
            json.WriteNumber("upstream", translator.Upstream);
            json.WriteBoolean("answers", translator.Answers);
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, string name, IReadOnlyDictionary<string, string>? map)
    {
        if (map is null)
            return;
        json.WriteStartObject(name);
        foreach ((string key, string value) in map.OrderBy(entry => entry.Key, StringComparer.Ordinal))
            json.WriteString(key, value);
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, string name, IReadOnlyList<GatewayRule> rules)
    {
        json.WriteStartArray(name);
        foreach (GatewayRule rule in rules)
        {
            if (rule.Path is null)
            {
                json.WriteStringValue(rule.Method);
                continue;
            }
            json.WriteStartObject();
            json.WriteString("method", rule.Method);
            json.WriteString("path", rule.Path);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static List<GatewayRule>? Rules(ReleaseCursor fields, string name)
    {
        if (fields.List(name, "a list of methods, such as [\"GET\"], or of objects with method and path") is not { } items)
            return null;
        var rules = new List<GatewayRule>();
        foreach (JsonElement item in items)
        {
            if (item.ValueKind == JsonValueKind.String)
            {
                rules.Add(new GatewayRule(item.GetString()!, null));
            }
            else if (fields.Object($"{name}[{rules.Count}]", item, RuleFields) is { } rule)
            {
                rule.Require("method");
                rules.Add(new GatewayRule(rule.String("method") ?? "", rule.String("path")));
            }
        }
        return rules;
    }

    private static List<int>? Statuses(ReleaseCursor fields)
    {
        if (fields.List("older", "a list of statuses, such as [404]") is not { } items)
            return null;
        var statuses = new List<int>();
        foreach (JsonElement item in items)
        {
            if (item.ValueKind == JsonValueKind.Number && item.TryGetInt32(out int status))
                statuses.Add(status);
            else
                fields.Wrong($"older[{statuses.Count}]", item, "a whole number with no quotes");
        }
        return statuses;
    }

    private static GatewayTranslator? Translator(ReleaseCursor gateway)
    {
        if (gateway.Section("translator", TranslatorFields) is not { } fields)
            return null;
        fields.Require("upstream");
        return new GatewayTranslator(fields.ClampedInteger("upstream") ?? 0, fields.Flag("answers") ?? true);
    }
}
