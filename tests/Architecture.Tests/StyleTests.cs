using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Architecture.Tests;

/// <summary>The rules of .editorconfig that the build leaves to a test, because the style analyzers are slow.</summary>
public sealed class StyleTests
{
    [Fact]
    public void Sources_All_FollowTheRules()
    {
        // PowerShell compiles the files in tests/Pester itself.
        string[] files =
        [
            .. "src samples tests bench"
                .Split(' ')
                .SelectMany(Repository.Sources)
                .Where(file => !file.Contains("/tests/Pester/", StringComparison.Ordinal)),
        ];

        string[] found = [.. files.SelectMany(file => Violations(File.ReadAllText(file)), (file, rule) => $"{file}: {rule}")];

        Assert.NotEmpty(files);
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    [Theory]
    [InlineData("namespace A { }", "use a file-scoped namespace")]
    [InlineData("namespace A; using System;", "put usings before the namespace")]
    [InlineData("namespace A; class B;", "state the accessibility")]
    [InlineData("namespace A; public class B { void C() { } }", "state the accessibility")]
    public void Violations_BrokenRule_AreNamed(string source, string rule) =>
        Assert.Equal([$"line 1: {rule}"], Violations(source));

    private static IEnumerable<string> Violations(string source) =>
        from node in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes(HoldsDeclarations)
        let rule = BrokenRule(node)
        where rule is not null
        select $"line {node.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: {rule}";

    private static bool HoldsDeclarations(SyntaxNode node) =>
        node is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax or TypeDeclarationSyntax;

    private static string? BrokenRule(SyntaxNode node) =>
        node switch
        {
            NamespaceDeclarationSyntax => "use a file-scoped namespace",
            UsingDirectiveSyntax { Parent: BaseNamespaceDeclarationSyntax } => "put usings before the namespace",
            MemberDeclarationSyntax member when CanHaveAccessibility(member) && !member.Modifiers.Any(IsAccessibility) =>
                "state the accessibility",
            _ => null,
        };

    private static bool CanHaveAccessibility(MemberDeclarationSyntax member) =>
        member switch
        {
            { Parent: InterfaceDeclarationSyntax } => false,
            BaseNamespaceDeclarationSyntax or GlobalStatementSyntax or DestructorDeclarationSyntax => false,
            ExtensionBlockDeclarationSyntax => false,
            ConstructorDeclarationSyntax => !member.Modifiers.Any(SyntaxKind.StaticKeyword),
            MethodDeclarationSyntax { ExplicitInterfaceSpecifier: not null } => false,
            BasePropertyDeclarationSyntax { ExplicitInterfaceSpecifier: not null } => false,
            _ => !member.Modifiers.Any(SyntaxKind.PartialKeyword) && !member.Modifiers.Any(SyntaxKind.FileKeyword),
        };

    private static bool IsAccessibility(SyntaxToken modifier) => SyntaxFacts.IsAccessibilityModifier(modifier.Kind());
}
