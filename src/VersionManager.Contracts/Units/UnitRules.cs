using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;

namespace VersionManager.Contracts.Units;

/// <summary>Decides which directives of a unit must not be lost without consent. The daemon asks before an import or export, and
/// a recipe before an upgrade that has no daemon yet.</summary>
public static partial class UnitRules
{
    /// <summary>The subjects are the names of directives.</summary>
    public static readonly Rule UnitRestrictionLost = Rule.Warning(
        Harm.Access,
        "These restrictions of {unit} would stop applying: {names}.",
        "If the service can do without them, remove them with: systemctl edit {unit}"
    );

    /// <inheritdoc cref="UnitRestrictionLost"/>
    public static readonly Rule UnitCommandSkipped = Rule.Warning(
        Harm.WrongResult,
        "These commands of {unit} would no longer run: {names}.",
        "Move them to a unit of their own, and remove them with: systemctl edit {unit}"
    );

    /// <summary>Judges directives that will not apply to the next process.</summary>
    /// <param name="unit">The unit's name.</param>
    /// <param name="lost">Its directives, in the order in which they apply.</param>
    public static IEnumerable<Finding> Check(string unit, IEnumerable<UnitDirective> lost)
    {
        UnitDirective[] set = [.. UnitDirective.Assigned(lost.Where(directive => directive.Section == "Service"))];
        IEnumerable<UnitDirective> restrictions =
            from directive in set
            where directive.Kind == DirectiveKind.Restriction || directive is { Name: "NoExecPaths", IsPackaged: false }
            select directive;
        IEnumerable<UnitDirective> commands =
            from directive in set
            where directive is { Kind: DirectiveKind.Command, IsPackaged: false } && !Preparation().IsMatch(directive.Value)
            select directive;
        return
        [
            .. Name(UnitRestrictionLost, unit, restrictions.Select(directive => directive.Name)),
            .. Name(UnitCommandSkipped, unit, commands.Select(directive => directive.Name)),
        ];
    }

    /// <summary>The finding of one of these rules, unless there are no names.</summary>
    public static Finding[] Name(Rule rule, string unit, IEnumerable<string> names) =>
        names.Distinct().ToArray() is [_, ..] all ? [rule.Of(unit, all) with { Subjects = all }] : [];

    /// <summary>Whether a service's variable is stored as a secret. Logs hide a secret's value, so that of a switch is
    /// none.</summary>
    public static bool IsSecret(string name, string value) =>
        Secret().IsMatch($"{name}={value}")
        && value.Trim() is not ([] or [_] or "true" or "false" or "yes" or "no" or "on" or "off");

    // These wait, or prepare folders that a guest gets by itself. An export writes the last one.
    [GeneratedRegex(
        @"^[-@:+!]*((\S*/)?(true|sleep|mkdir|install|chown|chmod|postgresql\S*-check-db-dir)( |\z)"
            + @"|/bin/sh -c 'test -d \S+ \|\| install -d [^;&|]*\z)"
    )]
    private static partial Regex Preparation();

    [GeneratedRegex("PASS|SECRET|KEY|TOKEN|CREDENTIAL|AUTH|://[^/]*@")]
    private static partial Regex Secret();
}
