using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Architecture.Tests.Manual;

/// <summary>Formats tables and comments.</summary>
internal static class Markdown
{
    /// <summary>A table without its empty columns. It fails without rows, as when the source has changed its form.</summary>
    public static string Table(string[] header, IEnumerable<string[]> rows)
    {
        string[][] body = [.. rows];
        Assert.NotEmpty(body);
        int[] columns = [.. Enumerable.Range(0, header.Length).Where(column => body.Any(row => row[column] != ""))];
        return string.Join(
            '\n',
            from row in body.Prepend([.. header.Select(_ => "---")]).Prepend(header)
            select OneLine($"| {string.Join(" | ", columns.Select(column => row[column].Replace("|", "\\|")))} |")
        );
    }

    public static string Code(string? text) => string.IsNullOrEmpty(text) ? "" : $"`{text}`";

    public static string List(IEnumerable<string> items) => string.Join(", ", items.Where(item => item != "").Distinct());

    /// <summary>Joins lines, and turns the paths of the manual's pages into links.</summary>
    public static string Prose(string text) =>
        Regex.Replace(OneLine(text), @"docs/(\w+)/([\w-]+)\.md", "[$2](../$1/$2.md)").Replace("](../reference/", "](");

    /// <summary>The summary and remarks of a member, or the summary of a type.</summary>
    public static string Comment(SyntaxNode declaration)
    {
        SyntaxNode owner = declaration.FirstAncestorOrSelf<MemberDeclarationSyntax>()!;
        IEnumerable<string> lines = Regex
            .Matches(owner.GetLeadingTrivia().ToFullString(), "(?<=///).*")
            .Select(line => line.Value);
        IEnumerable<XElement> parts = XElement
            .Parse($"<doc>{string.Concat(lines)}</doc>", LoadOptions.PreserveWhitespace)
            .Elements()
            .Where(part =>
                declaration is ParameterSyntax
                    ? (string?)part.Attribute("name") == declaration.Name()
                    : part.Name == "summary" || (part.Name == "remarks" && owner is not BaseTypeDeclarationSyntax)
            );
        return Prose(string.Join(' ', parts.Select(Text)));
    }

    public static string EnumTable(string type, string heading) =>
        Table(
            [heading, "meaning"],
            from member in Source.Types[type].Take(1).All<EnumMemberDeclarationSyntax>()
            select new[] { Code(member.Name()), Comment(member) }
        );

    private static string OneLine(string text) => Regex.Replace(text, @"\s+", " ").Trim();

    private static string Text(XNode node) =>
        node switch
        {
            XElement { IsEmpty: true } reference => Code(reference.FirstAttribute?.Value),
            XElement { Name.LocalName: "c" } code => Code(code.Value),
            XElement element => string.Concat(element.Nodes().Select(Text)),
            _ => ((XText)node).Value,
        };
}
