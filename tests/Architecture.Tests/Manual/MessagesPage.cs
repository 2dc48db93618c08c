using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static Architecture.Tests.Manual.Markdown;

namespace Architecture.Tests.Manual;

/// <summary>The logged warnings and errors. The comment on a logging method becomes its explanation.</summary>
internal static class MessagesPage
{
    public static string[] Blocks() =>
        [
            "# Daemon messages",
            "The warnings and errors in `journalctl -u vmproxy` and the gateways' logs. To start from a symptom, see\n"
                + "[Troubleshooting](../guides/troubleshooting.md).",
            Section("Daemon", "ProxyService"),
            Section("Network", "VersionManager.DataPath"),
            Section("Guests", "VersionManager.Guests"),
            Section("Gateway", "GatewayService"),
        ];

    private static string Section(string title, string project) =>
        $"## {title}\n\n"
        + Table(
            ["id", "name", "level", "message", "explanation"],
            from method in Source.Files($"src/{project}/").All<MethodDeclarationSyntax>()
            let arguments = method.Attribute("LoggerMessage")?.Arguments() ?? []
            where arguments.Any(argument => argument.Name() is "Warning" or "Error" or "Critical")
            orderby arguments[0].Value()
            select new[]
            {
                arguments[0].Value(),
                Code(arguments[0].Name()),
                arguments[1].Name().ToLowerInvariant(),
                Regex.Replace(arguments[2].Value(), @"\{(\w+)[^}]*\}", "*$1*"),
                Comment(method),
            }
        );
}
