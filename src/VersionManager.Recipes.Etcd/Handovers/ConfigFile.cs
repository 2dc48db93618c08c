using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Hooks;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>Reads etcd's --config-file as flags: values, lists, and the two sections for TLS.</summary>
internal static partial class ConfigFile
{
    public static readonly Rule UnreadableYaml = Rule.Refusal(
        "Cannot read '{line}' in {file}.",
        "Write each option on one line, as 'name: value'."
    );

    /// <exception cref="HookException">The text is not YAML, or has aliases or deeper structures.</exception>
    public static Settings Parse(string text, string file)
    {
        var settings = new Settings();
        var parser = new Parser(new StringReader(text.TrimStart('\ufeff')));
        try
        {
            parser.Consume<StreamStart>();
            if (parser.TryConsume<DocumentStart>(out _) && !(parser.Accept<Scalar>(out Scalar? only) && TextOf(only) == ""))
                ReadMapping(parser, settings, prefix: null);
            return settings;
        }
        // The library reports some malformed input with the other exceptions.
        catch (Exception error) when (error is YamlException or InvalidOperationException or ArgumentException)
        {
            long number = (error as YamlException)?.Start.Line ?? parser.Current?.Start.Line ?? 1;
            string line = text.Split('\n').ElementAtOrDefault((int)number - 1) ?? "";
            throw new HookException($"{UnreadableYaml.Of(string.Concat(line.Trim().Take(200)), file)}");
        }
    }

    private static void ReadMapping(Parser parser, Settings settings, string? prefix)
    {
        parser.Consume<MappingStart>();
        while (!parser.TryConsume<MappingEnd>(out _))
        {
            Scalar key = parser.Consume<Scalar>();
            if (!MemberOptions.IsFlag(key.Value))
                throw new YamlException(key.Start, key.End, "The key names no flag.");
            if (prefix is null && parser.Accept<MappingStart>(out _))
            {
                ReadMapping(parser, settings, key.Value.StartsWith("peer-", StringComparison.Ordinal) ? "peer-" : "");
                continue;
            }
            string value = ReadValue(parser);
            // A file gives durations in nanoseconds.
            settings.Set(prefix + key.Value, Settings.Stated, Duration().IsMatch($"{key.Value}:{value}") ? $"{value}ns" : value);
        }
    }

    private static string ReadValue(Parser parser)
    {
        if (!parser.TryConsume<SequenceStart>(out _))
            return TextOf(parser.Consume<Scalar>());
        List<string> items = [];
        while (!parser.TryConsume<SequenceEnd>(out _))
            items.Add(TextOf(parser.Consume<Scalar>()));
        return string.Join(',', items);
    }

    // etcd reads YAML 1.1, which has more words for these values than a flag accepts.
    private static string TextOf(Scalar scalar) =>
        (scalar.Style == ScalarStyle.Plain ? scalar.Value : null) switch
        {
            "~" or "null" or "Null" or "NULL" => "",
            "y" or "Y" or "yes" or "Yes" or "YES" or "on" or "On" or "ON" => "true",
            "n" or "N" or "no" or "No" or "NO" or "off" or "Off" or "OFF" => "false",
            _ => scalar.Value,
        };

    [GeneratedRegex("(keepalive-.*|(batch|notify)-interval|-time|-duration):[0-9]+$")]
    private static partial Regex Duration();
}
