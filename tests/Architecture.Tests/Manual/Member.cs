using System.Text.Json;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Architecture.Tests.Manual;

/// <summary>A property, field or positional parameter of a type.</summary>
internal sealed record Member(string Name, TypeSyntax Type, ExpressionSyntax? Initializer, SyntaxNode Declaration)
{
    public string JsonName =>
        Declaration.Attribute("JsonPropertyName")?.Arguments()[0].Value() ?? JsonNamingPolicy.CamelCase.ConvertName(Name);

    public bool IsSerialized =>
        Declaration.Attribute("JsonIgnore") is not { ArgumentList: null }
        && (
            Declaration is ParameterSyntax
            || (Declaration as PropertyDeclarationSyntax)?.Modifiers.ToString() is "public" or "public required"
        );

    /// <summary>The initial value; empty for none.</summary>
    public string Default =>
        Initializer?.Value()
        ?? Type.ToString() switch
        {
            _ when Declaration.DescendantNodes().OfType<ArrowExpressionClauseSyntax>().Any() => "",
            "bool" => "false",
            "int" or "double" => "0",
            _ => "",
        };

    public static IEnumerable<Member> Of(SyntaxNode type) =>
        type.ChildNodes()
            .SelectMany(node =>
                node switch
                {
                    ParameterListSyntax list when type is RecordDeclarationSyntax => list.Parameters.Select(p => new Member(
                        p.Name(),
                        p.Type!,
                        p.Default?.Value,
                        p
                    )),
                    FieldDeclarationSyntax f => f.Declaration.Variables.Select(v => new Member(
                        v.Name(),
                        f.Declaration.Type,
                        v.Initializer?.Value,
                        f
                    )),
                    PropertyDeclarationSyntax p => [new Member(p.Name(), p.Type, p.Initializer?.Value, p)],
                    _ => [],
                }
            )
            .DistinctBy(member => member.Name);

    /// <summary>The member that an expression such as <c>Defaults.Times.Drain</c> names, if any.</summary>
    public static Member? Find(ExpressionSyntax expression)
    {
        SyntaxNode? owner = expression switch
        {
            IdentifierNameSyntax => expression.FirstAncestorOrSelf<TypeDeclarationSyntax>(),
            MemberAccessExpressionSyntax access => Find(access.Expression)?.Type ?? access.Expression,
            _ => null,
        };
        return Source.Types[owner.Name()].SelectMany(Of).FirstOrDefault(member => member.Name == expression.Name());
    }
}
