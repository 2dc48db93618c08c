using Microsoft.CodeAnalysis.CSharp.Syntax;
using static Architecture.Tests.Manual.Markdown;

namespace Architecture.Tests.Manual;

/// <summary>Options with the defaults that initialize them and the ranges that validate them.</summary>
internal static class OptionPages
{
    public static string[] Configuration() =>
        [
            "# Configuration keys",
            "The keys of [`/etc/vmproxy/vmproxy.json`](daemon.md#configuring-a-node).",
            Table(
                ["key", "default", "values", "meaning"],
                from key in Source.Types["DaemonConfiguration"].SelectMany(Member.Of)
                where key.IsSerialized
                let rule = Source
                    .Types["ConfigurationReader"]
                    .All<AssignmentExpressionSyntax>()
                    .Single(rule => $"{rule.Left}" == $"[\"{key.JsonName}\"]")
                select new[]
                {
                    Code(key.JsonName),
                    Code(key.Default.Replace($"{key.Type}.", "").ToLowerInvariant()),
                    rule.Right.Resolve().Arguments()[0].Value(),
                    Comment(key.Declaration),
                }
            ),
        ];

    public static string[] Rollout() =>
        [
            "# Rollout options",
            "The options of [`Invoke-AppUpgrade`](../cmdlets/Invoke-AppUpgrade.md). See also the [rollout rules](rollouts.md).",
            Table(
                ["parameter", "default", "range", "meaning"],
                // The part with the common options comes first.
                from part in Source.Types["InvokeAppUpgradeCommand"].Concat(Source.Types["RolloutCmdlet"])
                orderby part.SyntaxTree.FilePath.EndsWith(".Parameters.cs", StringComparison.Ordinal) descending
                from option in Member.Of(part)
                where option.Declaration.Attribute("Parameter") is not null
                let range = option.Declaration.Attribute("ValidateRange")?.Arguments() ?? []
                select new[]
                {
                    Code("-" + option.Name),
                    option.Default,
                    string.Join(" to ", range.Select(Source.Value)).Replace("to int.MaxValue", "or more"),
                    $"{Comment(option.Declaration)} ".Replace($"The default is {option.Default}. ", ""),
                }
            ),
        ];
}
