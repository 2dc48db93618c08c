using System.Reflection;
using System.Text.RegularExpressions;
using Architecture.Tests.Manual;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using VersionManager.Contracts.Findings;

namespace Architecture.Tests;

/// <summary>No harmful finding of the module or the daemon passes without consent. The recipes have their own test.</summary>
public sealed partial class HarmTests
{
    private static readonly string[] Projects =
    [
        "ProxyService",
        "VersionManager.Cmdlets",
        "VersionManager.Contracts",
        "VersionManager.DataPath",
        "VersionManager.Fleet",
    ];

    private static readonly Rule[] Rules =
    [
        .. from assembly in new[] { "vmproxy", "VersionManager.Contracts", "VersionManager.Fleet" }
        from type in Assembly.Load(assembly).GetTypes()
        from field in type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
        where field.FieldType == typeof(Rule)
        select (Rule)field.GetValue(null)!,
    ];

    // Each of these turns a finding into text that Consent has not judged, for the reason above it.
    private static readonly string[] Unjudged =
    [
        // A rollback must not be refused, nor a database upgrade that has already restarted the server.
        "ProxyService/Cutovers/Local/CutoverChecks.cs: findings.Texts(Severity.Warning)",
        // The node's status describes a running guest, and decides nothing.
        "ProxyService/Routes/FirewallWarnings.cs: .Message",
        // The plan also keeps the finding itself, which HandoverPlanner judges.
        "VersionManager.Contracts/Control/HostPlan.cs: {finding}",
        // It only adds the nodes' names, and returns the finding.
        "VersionManager.Fleet/Publishing/StateCheck.cs: names.Key.Message",
    ];

    public static TheoryData<string> HarmfulIds => [.. from rule in Rules where rule.Harm != Harm.None select rule.Id];

    [Fact]
    public void Rules_AreAllThatTheSourcesMake()
    {
        IEnumerable<string> made =
            from call in Source.Files("src/").All<InvocationExpressionSyntax>()
            where
                call.Expression is MemberAccessExpressionSyntax { Expression: not InvocationExpressionSyntax and var type }
                && type.Name() == nameof(Rule)
            select call.Parent?.Parent.Name();

        Assert.Equal(made.Order(), Rules.Select(rule => rule.Id).Distinct().Order());
    }

    [Fact]
    public void Warnings_WithoutHarm_AreOnlyThese() =>
        Assert.Equal(
            ["NodesNotPeers"],
            from rule in Rules
            where rule is { Severity: not Severity.Refusal, Harm: Harm.None }
            select rule.Id
        );

    [Theory]
    [MemberData(nameof(HarmfulIds))]
    public void Harm_PassesOnlyWithItsIdOrItsKind(string id)
    {
        Rule rule = Rules.Single(each => each.Id == id);
        int count = Placeholder().Matches(rule.Template).DistinctBy(match => match.Value).Count();
        Finding finding = rule.Of([.. Enumerable.Repeat<object?>("x", count)]);
        string[] others = [.. Rules.Select(each => each.Id).Concat(Enum.GetNames<Harm>()).Except([id, $"{rule.Harm}"])];

        Assert.Equal(
            [Severity.Refusal, Severity.Refusal, Severity.Warning, Severity.Warning],
            [Judge(), Judge(others), Judge(id), Judge($"{rule.Harm}")]
        );
        Assert.False(Consent.Of(others).Accepts(rule));
        Assert.Contains($"-Accept {id}", $"{Consent.None.Judge([finding])[0]}", StringComparison.Ordinal);

        Severity Judge(params string[] names) => Assert.Single(Consent.Of(names).Judge([finding])).Severity;
    }

    [Fact]
    public void Findings_BecomeTextOnlyAfterConsentHasJudgedThem()
    {
        // Binding is slow. A file can get a finding only through a rule, or through a member whose type names it.
        HashSet<string> sources =
        [
            nameof(Finding),
            .. Rules.Select(rule => rule.Id),
            .. from method in Source.Files("src/").All<MethodDeclarationSyntax>()
            where $"{method.ReturnType}".Contains(nameof(Finding), StringComparison.Ordinal)
            where method.Name() is not ("Of" or "Find" or "FindAsync" or "Check")
            select method.Name(),
            "Findings",
        ];
        IEnumerable<string> found =
            from project in Projects
            from file in new SourceTree($"src/{project}").Files
            where !file.File.StartsWith("Findings/", StringComparison.Ordinal)
            where file.Model.SyntaxTree.GetRoot().DescendantTokens().Any(token => sources.Contains(token.Text))
            from text in FindUnjudged(file.Model)
            select $"{project}/{file.File}: {text}";

        string[] all = [.. found];
        Assert.True(all.SequenceEqual(Unjudged), string.Join('\n', all));
    }

    [Theory]
    [InlineData("all.Texts(Severity.Warning)", 1)]
    [InlineData("all[0].Message", 1)]
    [InlineData("all[0]?.ToString()", 1)]
    [InlineData("$\"{all[0]}\"", 1)]
    [InlineData("\"a\" + all[0]", 1)]
    [InlineData("string.Join<Finding>(' ', all)", 1)]
    [InlineData("rule.Text", 1)]
    [InlineData("Consent.None.Judge(all).Texts(Severity.Warning)", 0)]
    public void UnjudgedText_IsFound(string expression, int count)
    {
        SyntaxTree tree = CSharpSyntaxTree.ParseText(
            $"using VersionManager.Contracts.Findings; class A {{ object B(Finding[] all, Rule rule) => {expression}; }}",
            cancellationToken: TestContext.Current.CancellationToken
        );

        Assert.Equal(
            count,
            FindUnjudged(CSharpCompilation.Create("a", [tree], SourceTree.Libraries).GetSemanticModel(tree)).Count()
        );
    }

    private static IEnumerable<string> FindUnjudged(SemanticModel model) =>
        from node in model.SyntaxTree.GetRoot().DescendantNodes()
        from value in ValuesShownBy(node)
        where HoldsFindings(model.GetTypeInfo(value).Type) && !IsJudged(value, model)
        select $"{(node.Parent is InvocationExpressionSyntax call && call.Expression == node ? call : node)}";

    private static ExpressionSyntax[] ValuesShownBy(SyntaxNode node) =>
        node switch
        {
            MemberAccessExpressionSyntax access when IsText(access.Name) => [access.Expression],
            MemberBindingExpressionSyntax binding when IsText(binding.Name) =>
            [
                binding.Ancestors().OfType<ConditionalAccessExpressionSyntax>().First().Expression,
            ],
            InterpolationSyntax hole => [hole.Expression],
            BinaryExpressionSyntax sum when sum.IsKind(SyntaxKind.AddExpression) => [sum.Left, sum.Right],
            InvocationExpressionSyntax call
                when call.Name() is "Join" or "Concat" or "Format" && $"{call}".StartsWith("string.", StringComparison.Ordinal) =>
                call.Arguments(),
            _ => [],
        };

    private static bool IsText(SimpleNameSyntax name) =>
        name.Name()
            is nameof(RuleExtensions.Texts)
                or nameof(Finding.Message)
                or nameof(ToString)
                or nameof(Rule.Text)
                or nameof(Rule.Template);

    private static bool HoldsFindings(ITypeSymbol? type) =>
        type switch
        {
            IArrayTypeSymbol array => HoldsFindings(array.ElementType),
            INamedTypeSymbol { TypeArguments: [var element] } => HoldsFindings(element),
            { Name: nameof(Finding) or nameof(Rule) } => $"{type.ContainingNamespace}" == typeof(Finding).Namespace,
            _ => false,
        };

    // Follows local variables to the expressions that they come from.
    private static bool IsJudged(SyntaxNode value, SemanticModel model) =>
        value
            .DescendantNodesAndSelf()
            .OfType<IdentifierNameSyntax>()
            .Any(name =>
                model.GetSymbolInfo(name).Symbol switch
                {
                    IMethodSymbol { Name: nameof(Consent.Judge), ContainingType.Name: nameof(Consent) } => true,
                    ILocalSymbol local => OriginOf(local) is { } origin && !origin.Contains(name) && IsJudged(origin, model),
                    _ => false,
                }
            );

    private static ExpressionSyntax? OriginOf(ILocalSymbol local) =>
        local.DeclaringSyntaxReferences[0].GetSyntax() switch
        {
            VariableDeclaratorSyntax variable => variable.Initializer?.Value,
            ForEachStatementSyntax loop => loop.Expression,
            var pattern => pattern.Ancestors().OfType<IsPatternExpressionSyntax>().FirstOrDefault()?.Expression,
        };

    [GeneratedRegex(@"\{[a-zA-Z]+\}")]
    private static partial Regex Placeholder();
}
