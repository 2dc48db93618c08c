using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static Architecture.Tests.Manual.Markdown;

namespace Architecture.Tests.Manual;

/// <summary>The routes, with what their handlers read and write. A route's purpose is the comment above it.</summary>
internal static class ApiPage
{
    private static readonly Route[] s_control = Routes("src/ProxyService/Control/");
    private static readonly Route[] s_guest = Routes("src/VersionManager.Guests/Api/");

    public static IEnumerable<string> Types =>
        s_control.Concat(s_guest).SelectMany(route => route.Bodies.Concat(route.Responses)).Append("Problem");

    public static string[] Blocks() =>
        [
            "# The control API",
            "[Operating the daemon](daemon.md#calling-the-api) explains how to connect, and the conventions.",
            .. from route in s_control
            group route by route.Path.Split('/')[2] into resource
            select $"## /v1/{resource.Key}\n\n{RouteTable(resource)}",
            "## Attached commands",
            Comment(Source.Types["CommandFrame"].First()),
            Table(
                ["kind", "payload"],
                from kind in Source.Types["CommandFrameKind"].All<EnumMemberDeclarationSyntax>()
                select new[] { kind.EqualsValue!.Value.Value(), Comment(kind) }
            ),
            "## Errors",
            $"An error response is a {Link("Problem")}.",
            Table(
                ["status", "code", "meaning"],
                from code in Source.Types["ProblemCode"].All<EnumMemberDeclarationSyntax>()
                let arm = Source
                    .Types["ProblemStatus"]
                    .All<SwitchExpressionArmSyntax>()
                    .First(arm => Regex.IsMatch($"{arm.Pattern}", $@"\.{code.Name()}\b|^_$"))
                let status = Regex.Match(arm.Expression.Name(), @"\d+").Value
                orderby status, code.Name()
                select new[] { status, Code(code.Name()), Comment(code) }
            ),
            "## Capabilities",
            "The list `capabilities` in `GET /v1/node` is frozen. To find a later feature, compare `daemonVersion`.",
            "## The guest API",
            Comment(Source.Types["GuestApi"].First()),
            RouteTable(s_guest),
        ];

    private static string Link(string type) => TypesPage.Link(type, "control-api-types.md");

    private static string RouteTable(IEnumerable<Route> routes) =>
        Table(
            ["request", "query", "body", "response", "purpose"],
            from route in routes
            select new[]
            {
                Code($"{route.Method} {route.Path}"),
                List(route.Query.Select(Code)),
                List(route.Bodies.Select(Link)),
                List(route.Responses.Select(Link).Concat(route.Statuses).DefaultIfEmpty("200")),
                route.Purpose,
            }
        );

    private static Route[] Routes(string folder) =>
        [
            .. from call in Source.Files(folder).All<InvocationExpressionSyntax>()
            where call.Name() is "MapGet" or "MapPost" or "MapPut" or "MapPatch" or "MapDelete"
            let route = new Route(call)
            orderby route.Path.Replace('/', ' ')
            select route,
        ];

    private sealed class Route(InvocationExpressionSyntax call)
    {
        private const string Contract = @"Json\.(?:Default\.)?(\w+)";

        private readonly string _handler = string.Concat(new[] { call }.WithCalled<MethodDeclarationSyntax>());

        public string Method => call.Name()["Map".Length..].ToUpperInvariant();
        public string Path => Regex.Replace(call.Arguments()[0].Value(), @":\w+", "");
        public IEnumerable<string> Bodies => Found($@"ReadAsync\(\s*http,\s*\w*{Contract}\s*\)");

        public IEnumerable<string> Responses =>
            Found($@"\b(?:Ok|WriteAsync)\([^;]*?{Contract}")
                .Where(type => type != "Problem")
                .Select(type => Regex.Replace(type, @"^IReadOnlyList(\w+)", "$1[]"));

        public IEnumerable<string> Query =>
            Found(@"(?:\(http, |Query\[)""(\w+)""").Concat(Uses("Requests.Watch") ? ["after", "wait"] : []);

        public IEnumerable<string> Statuses =>
            Uses("upgrade.UpgradeAsync") ? ["101"]
            : Uses("Accepted") ? ["202"]
            : Uses("NoContent") ? ["204"]
            : Found(@"\.Status(20\d|410)").Order();

        public string Purpose =>
            Prose(call.GetLeadingTrivia().ToString().Replace("// ", "")) is [_, ..] comment
                ? comment
                : throw new InvalidDataException($"Add a comment above {Method} {Path} in {call.SyntaxTree.FilePath}.");

        private bool Uses(string method) => Regex.IsMatch(_handler, $@"\b{method}\(");

        private IEnumerable<string> Found(string pattern) => Regex.Matches(_handler, pattern).Select(m => m.Groups[1].Value);
    }
}
