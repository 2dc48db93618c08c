using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Architecture.Tests.Manual;

/// <summary>Finds declarations in <c>src</c> by syntax alone, so that generating the manual needs no current build.</summary>
internal static class Source
{
    private static readonly SyntaxNode[] s_files =
    [
        .. from file in Repository.Sources("src")
        let path = Path.GetRelativePath(Repository.Root, file)
        where path.Split('/')[1].Split('.') is not [_, "Recipes" or "Compose", ..]
        // If two projects have a type of the same name, the contract is meant.
        orderby path.StartsWith("src/VersionManager.Contracts/", StringComparison.Ordinal) descending
        select CSharpSyntaxTree.ParseText(File.ReadAllText(file), path: path).GetRoot(),
    ];

    /// <summary>The top-level types by name, with each part of a partial one.</summary>
    public static ILookup<string, BaseTypeDeclarationSyntax> Types { get; } =
        s_files
            .SelectMany(file => file.DescendantNodes(node => node is not BaseTypeDeclarationSyntax))
            .OfType<BaseTypeDeclarationSyntax>()
            .ToLookup(type => type.Identifier.Text);

    public static IEnumerable<SyntaxNode> Files(string folder) =>
        s_files.Where(file => file.SyntaxTree.FilePath.StartsWith(folder, StringComparison.Ordinal));

    public static IEnumerable<T> All<T>(this IEnumerable<SyntaxNode> nodes) =>
        nodes.SelectMany(node => node.DescendantNodesAndSelf()).OfType<T>();

    /// <summary>The unqualified name that a node declares, uses or calls; empty if there is none.</summary>
    public static string Name(this SyntaxNode? node) =>
        node switch
        {
            InvocationExpressionSyntax call => call.Expression.Name(),
            MemberAccessExpressionSyntax access => access.Name.Name(),
            _ => node?.ChildTokens().FirstOrDefault(token => token.IsKind(SyntaxKind.IdentifierToken)).Text ?? "",
        };

    public static ExpressionSyntax[] Arguments(this SyntaxNode call) =>
        [
            .. from list in call.ChildNodes()
            from argument in list.ChildNodes()
            where argument is ArgumentSyntax or AttributeArgumentSyntax
            select (ExpressionSyntax)argument.ChildNodes().Last(),
        ];

    public static AttributeSyntax? Attribute(this SyntaxNode declaration, string name) =>
        declaration.ChildNodes().OfType<AttributeListSyntax>().All<AttributeSyntax>().FirstOrDefault(a => a.Name.Name() == name);

    /// <summary>The nodes, and the functions of their type that they use, directly or not.</summary>
    /// <typeparam name="T">The kind of function to follow.</typeparam>
    public static List<SyntaxNode> WithCalled<T>(this IEnumerable<SyntaxNode> nodes)
        where T : SyntaxNode
    {
        List<SyntaxNode> found = [.. nodes];
        ILookup<string, T> functions = found[0].Ancestors().OfType<TypeDeclarationSyntax>().All<T>().ToLookup(f => f.Name());
        for (int i = 0; i < found.Count; i++)
        {
            IEnumerable<SyntaxNode> used =
                from name in found[i].DescendantNodes().OfType<SimpleNameSyntax>()
                where name.Parent is not MemberAccessExpressionSyntax
                from function in functions[name.Name()]
                select function;
            found.AddRange(used.Except(found).ToArray());
        }
        return found;
    }

    /// <summary>A constant or an initial value as text.</summary>
    public static string Value(this ExpressionSyntax expression) =>
        expression.Resolve() switch
        {
            LiteralExpressionSyntax literal => literal.Token.ValueText,
            CastExpressionSyntax cast => cast.Expression.Value(),
            BinaryExpressionSyntax sum when sum.IsKind(SyntaxKind.AddExpression) => sum.Left.Value() + sum.Right.Value(),
            var other => other.ToString(),
        };

    /// <summary>The initializer of the member that an expression names, or else the expression.</summary>
    public static ExpressionSyntax Resolve(this ExpressionSyntax expression) =>
        Member.Find(expression)?.Initializer?.Resolve() ?? expression;
}
