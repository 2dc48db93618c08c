using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Users;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Names what a unit gives its service, and a guest will not.</summary>
internal static partial class UnitDifferences
{
    private const int GuestOpenFiles = 65536;
    private static readonly string[] AddressFilters = ["IPAddressDeny", "IPAddressAllow"];

    /// <summary>Adds the differences to the plan of an import.</summary>
    /// <param name="plan">The plan. Without a recipe, it has the release's user, variables and stop timeout.</param>
    /// <param name="unit">The running unit.</param>
    /// <param name="hasRecipe">Whether a recipe has made the plan, and so has compared the users.</param>
    /// <param name="settings">The names of the application's settings.</param>
    public static HostPlan AddTo(HostPlan plan, UnitStatus unit, bool hasRecipe, IEnumerable<string> settings)
    {
        ILookup<DirectiveKind, UnitDirective> set = UnitDirective
            .InEffect(unit.Directives.Where(directive => directive.Section == "Service"))
            .ToLookup(directive => directive.Kind);
        // Other values may hold a password.
        string[] lost =
        [
            .. from limit in set[DirectiveKind.Resource]
            where limit.Name != "LimitNOFILE"
            select $"{limit.Name}={(unit[limit.Name] is [_, ..] shown ? shown : limit.Value)}",
            .. unit["LimitNOFILESoft"] is var files && (files == "infinity" || Number(files) > GuestOpenFiles)
                ? [$"LimitNOFILE={files}"]
                : Array.Empty<string>(),
            .. set[DirectiveKind.Other].Select(directive => directive.Name),
        ];
        string[] carried =
        [
            .. settings,
            .. plan.Environment?.Keys ?? [],
            .. plan.Settings?.Keys ?? [],
            .. plan.Secrets?.Keys ?? [],
        ];
        string?[] differences =
        [
            List($"The guest does not get these from {unit.Id}", lost),
            List($"Neither the release nor a setting has these variables of {unit.Id}", VariablesOf(unit).Except(carried)),
        ];
        // A recipe runs its program in its own way, so it needs little of a package's unit.
        string?[] changes =
        [
            .. hasRecipe ? differences : [],
            List(
                $"The guest's own isolation replaces that of {unit.Id}",
                set[DirectiveKind.Sandbox].Select(directive => directive.Name)
            ),
        ];
        string?[] warnings =
        [
            $"{unit["BoundBy"]} {unit["RequisiteOf"]}".Trim() is [_, ..] bound
                ? $"{bound} cannot run while {unit.Id} is imported. Remove that dependency."
                : null,
            unit["RequiredBy"] is "" ? null : $"At boot, {unit["RequiredBy"]} may start before the imported server is ready.",
            unit["NeedDaemonReload"] == "yes" ? $"The files of {unit.Id} were edited, and systemd will reload them." : null,
            // An allow list alone has its deny list in a slice.
            AddressFilters.FirstOrDefault(name => unit[name] != "")
                is { } filter
                ? $"The address filter of {unit.Id} ({filter}) does not apply to a guest. Use the host's firewall."
                : null,
            .. hasRecipe ? [] : differences.Concat(CompareRelease(plan, unit)),
        ];
        return plan with
        {
            Changes = [.. (plan.Changes ?? []).Union(changes.OfType<string>())],
            Warnings = [.. (plan.Warnings ?? []).Union(warnings.OfType<string>())],
        };
    }

    /// <summary>The variables that an environment file sets.</summary>
    public static IEnumerable<string> NamesIn(string text) => Names(FileLine().Matches(text));

    private static IEnumerable<string> CompareRelease(HostPlan plan, UnitStatus unit)
    {
        string user = unit["User"] is "" ? "root" : unit["User"];
        if (NameOf(user) != NameOf(plan.User ?? user))
            yield return $"{unit.Id} runs as {user}, but the release as {plan.User}, who will own new files.";
        else if (unit["Group"] is [_, ..] group && GroupOf($"{user}:{group}") != GroupOf(plan.User ?? user))
            yield return $"{unit.Id} has the group {group}, but the release's new files and sockets get another. "
                + $"Use New-AppRelease -User {user}:{group}.";
        if (plan.StopTimeoutSeconds is null && unit.Directives.Any(set => set.Name is "TimeoutSec" or "TimeoutStopSec"))
            yield return $"The stop timeout of {unit.Id} is {unit["TimeoutStopUSec"]}, but the release has the node's default. "
                + "If the service needs that time to save its data, use New-AppRelease -StopTimeoutSec.";
    }

    private static uint? GroupOf(string account) =>
        account.Split(':') is [_, var group] ? Number(group) ?? HostUser.FindGroup(group) : HostUser.Find(NameOf(account))?.Group;

    private static IEnumerable<string> Names(MatchCollection matches) =>
        matches.Select(match => match.Groups["name"]).Where(name => name.Success).Select(name => name.Value);

    private static string? List(string sentence, IEnumerable<string> names) =>
        string.Join(", ", names) is [_, ..] list ? $"{sentence}: {list}." : null;

    private static IEnumerable<string> VariablesOf(UnitStatus unit) =>
        unit.Properties["EnvironmentFiles"]
            .Select(file => file.Split(" (ignore_errors=")[0])
            .Where(File.Exists)
            .Select(File.ReadAllText)
            .SelectMany(NamesIn)
            .Concat(Names(Assignment().Matches(unit["Environment"])));

    private static string NameOf(string account) =>
        account.Split(':')[0] is var user && Number(user) is { } id ? HostUser.NameOf(id) : user;

    private static uint? Number(string text) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint number) ? number : null;

    // A match takes a whole assignment, so that no part of a value is taken for a name.
    [GeneratedRegex(
        """^[ \t]*(?<name>\w+)[ \t]*=[ \t]*("(\\.|[^"\\])*"|'[^']*')*(\\\r?.|[^\n])*""",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex FileLine();

    [GeneratedRegex("""("(?<name>\w+)=(\\.|[^"\\])*")|(?<name>\w+)=\S*""", RegexOptions.ExplicitCapture)]
    private static partial Regex Assignment();
}
