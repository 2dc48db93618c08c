using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using VersionManager.Contracts.Findings;
using static Architecture.Tests.Manual.Markdown;

namespace Architecture.Tests.Manual;

/// <summary>How consent works, and the rules outside the recipes, each with its harm.</summary>
internal static class FindingsPage
{
    private const string Introduction = """
        # Findings and consent

        A command that would lose data, change who has access or give wrong results is refused before it changes anything. The
        message says how to remove the cause, and ends with the finding's id. To go on regardless, name the id:

        ```powershell
        Invoke-DatabaseUpgrade db1 -To 18 -Accept CodeRunsAsSuperuser:alice
        ```

        `-Accept`, or `--accept` of `vmcompose`, takes ids and kinds of harm. Where a message names a role or another subject
        after a colon, that form accepts only this one. `-AcceptDataLoss` is `-Accept Loss`. `-Force` and `--yes` only skip the
        question.
        """;

    private const string Scope = """
        Consent lasts for one command, and is part of a [signed](security.md#signed-records) cutover. A harm that a recipe finds
        during the copy aborts the cutover. An automatic cutover has no command, so it stops at any harm that the application's
        [setting](settings.md) `ACCEPT_FINDINGS` does not list.

        ## Findings of the module and the daemon

        The recipes have [their own](../recipes/README.md). A refusal cannot be accepted.
        """;

    public static string[] Blocks() =>
        [
            Introduction,
            EnumTable(nameof(Harm), "harm"),
            Scope,
            Table(
                ["id", "harm", "finding"],
                from field in Source.Files("src/").All<VariableDeclaratorSyntax>()
                where
                    field.Initializer?.Value is InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax call }
                    && call.Expression.Name() == nameof(Rule)
                let arguments = field.Initializer!.Value.Arguments()
                let isWarning = field.Initializer!.Value.Name() == nameof(Rule.Warning)
                orderby field.Name()
                select new[]
                {
                    Code(field.Name()),
                    isWarning ? Code(arguments[0].Name()) : "refusal",
                    Regex.Replace(arguments[isWarning ? 1 : 0].Value(), @"\{(\w+)\}", "*$1*"),
                }
            ),
        ];
}
