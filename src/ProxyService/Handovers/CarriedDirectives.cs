using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Handovers;

/// <summary>What an export's new unit gets from the unit that was imported, and what it does not.</summary>
/// <param name="from">The imported unit.</param>
/// <param name="to">The new unit, which need not exist yet.</param>
/// <param name="own">The prefixes of the directives that the release decides.</param>
internal sealed class CarriedDirectives(UnitStatus from, UnitStatus to, params string?[] own)
{
    /// <summary>Sorts before the operator's drop-ins, which thus override it.</summary>
    public const string FileName = "00-imported.conf";

    public string Unit => to.Id;

    /// <summary>The text of the drop-in; null if nothing is carried over.</summary>
    public string? DropIn =>
        Missing.Where(IsCarried).Select(directive => $"{directive.Name}={directive.Value}\n").ToArray() is [_, ..] lines
            ? $"# From {from.Id}.\n[Service]\n{string.Concat(lines)}"
            : null;

    // Instances of one template share its files. A package's own dependencies are no loss, unlike those of a drop-in.
    private IEnumerable<UnitDirective> Missing =>
        from.Directives.Where(directive =>
            (directive.Section == "Service" || (directive.Section == "Unit" && directive.File != from["FragmentPath"]))
            && directive.Kind != DirectiveKind.Replaced
            && !to.Directives.Contains(directive)
        );

    public HostPlan AddTo(HostPlan plan)
    {
        ILookup<bool, string> names = UnitDirective
            .InEffect(Missing)
            .ToLookup(IsCarried, directive => IsCarried(directive) ? $"{directive.Name}={directive.Value}" : directive.Name);
        string[] changes =
        [
            .. List(true, list => $"The drop-in {FileName} of {to.Id} gets these options of {from.Id}: {list}."),
            $"Units, timers and scripts that name {from.Id} must name the new unit.",
        ];
        string[] warnings = from["LoadState"] is "not-found" or "masked"
            ? [$"{from.Id} is {from["LoadState"]}, so {to.Id} may lack its limits and other options."]
            : List(
                false,
                list =>
                    $"These options of {from.Id} are not carried over: {list}. "
                    + $"Put those that you need into a drop-in of {to.Id} first."
            );
        return plan with
        {
            Changes = [.. (plan.Changes ?? []).Union(changes)],
            Warnings = [.. (plan.Warnings ?? []).Union(warnings)],
        };

        string[] List(bool isCarried, Func<string, string> sentence) =>
            names.Contains(isCarried) ? [sentence(string.Join(", ", names[isCarried]))] : [];
    }

    // Commands, variables and sandboxes can name the old program or its stale data.
    private bool IsCarried(UnitDirective directive) =>
        directive is { Section: "Service", Kind: DirectiveKind.Resource }
        && !own.OfType<string>().Any(prefix => directive.Name.StartsWith(prefix, StringComparison.Ordinal))
        && !to.Directives.Any(later =>
            later.Name == directive.Name
            && !later.AddsToList
            && later.File != to["FragmentPath"]
            && Path.GetFileName(later.File) != FileName
        );
}
