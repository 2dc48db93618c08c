using System.Globalization;
using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Units;
using VersionManager.Kernel.Users;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Finds the restrictions of a unit that its application's guests keep.</summary>
internal static class UnitRestrictions
{
    // A guest has its own.
    private static readonly string[] GuestFolders = ["/run", "/var/run", "/tmp", "/proc", "/sys", "/dev"];

    /// <summary>The slices that contain a unit, whose address lists add to its own.</summary>
    public static IEnumerable<string> SlicesOf(UnitStatus unit)
    {
        string[] parts = Path.GetFileNameWithoutExtension(unit["Slice"]).Split('-', StringSplitOptions.RemoveEmptyEntries);
        return parts.Select((_, index) => $"{string.Join('-', parts[..(index + 1)])}.slice").Append("-.slice");
    }

    /// <summary>An address family that the unit cannot use counts as denied.</summary>
    /// <param name="unit">The unit.</param>
    /// <param name="slices">The properties of all of its slices.</param>
    public static AddressFilter? FilterOf(UnitStatus unit, UnitStatus slices)
    {
        bool isRestricted = UnitDirective.InEffect(unit.Directives).Any(set => set.Name == "RestrictAddressFamilies");
        string families = isRestricted ? unit["RestrictAddressFamilies"] : "~";
        IPNetwork[] closed =
        [
            .. from family in new[] { (Name: "AF_INET", All: "0.0.0.0/0"), (Name: "AF_INET6", All: "::/0") }
            where
                unit["PrivateNetwork"] == "yes"
                || families.TrimStart('~').Split(' ').Contains(family.Name) == families is ['~', ..]
            select IPNetwork.Parse(family.All),
        ];
        return AddressFilter.Of(
            Listed("IPAddressAllow").Where(word => !closed.Any(all => IsOfFamily(word, all))),
            Listed("IPAddressDeny").Concat(closed.Select(all => $"{all}"))
        );

        IEnumerable<string> Listed(string name) =>
            unit.Properties[name].Concat(slices.Properties[name]).SelectMany(UnitStatus.Words);

        static bool IsOfFamily(string network, IPNetwork all) =>
            IPNetwork.Parse(network).BaseAddress.AddressFamily == all.BaseAddress.AddressFamily;
    }

    /// <summary>Adds a unit's restrictions to the plan of an import. All of its units share one guest.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="unit">One of its units.</param>
    /// <param name="filter">That unit's address filter.</param>
    /// <param name="hasRecipe">Whether a recipe runs the server, and so decides the modes of its files.</param>
    public static HostPlan AddTo(HostPlan plan, UnitStatus unit, AddressFilter? filter, bool hasRecipe)
    {
        UnitConfinement before = plan.Confinement ?? new();
        bool isFirst = unit.Id == plan.Unit;
        uint?[] groups = [.. UnitStatus.Words(unit["SupplementaryGroups"]).Select(FindGroup)];
        string[] homes = unit["ProtectHome"] is "yes" or "tmpfs" ? ["/home", "/root"] : [];
        string[] writable = [.. PathsOf(unit, "ReadWritePaths"), .. StateOf(unit)];
        IEnumerable<string> readOnly = PathsOf(unit, "ReadOnlyPaths")
            .Where(path => !writable.Any(inner => ReleaseRules.Covers(path, inner)));
        var confinement = before with
        {
            Addresses = isFirst ? filter : before.Addresses,
            Umask = hasRecipe || unit["UMask"] is "" or "0022" ? null : Convert.ToInt32(unit["UMask"], 8),
            Groups = Join(before.Groups, groups.OfType<uint>()),
            Hidden = Join(before.Hidden, PathsOf(unit, "InaccessiblePaths").Concat(homes)),
            ReadOnly = Join(before.ReadOnly, readOnly),
        };
        List<string> lost = [];
        if (filter != confinement.Addresses)
            lost.Add("IPAddressDeny");
        if (groups.Contains(null))
            lost.Add("SupplementaryGroups");
        // Root in a guest has a container's capabilities, with which it reads every file.
        if (!hasRecipe && unit["User"] is "" or "root" or "0" && !IsUnbounded(unit))
            lost.Add("CapabilityBoundingSet");
        return (plan with { Confinement = confinement }).Warn(UnitRules.Name(UnitRules.UnitRestrictionLost, unit.Id, lost));
    }

    /// <summary>The folders that systemd creates for a unit's data.</summary>
    public static IEnumerable<string> StateOf(UnitStatus unit) =>
        UnitStatus.Words(unit["StateDirectory"]).Select(name => $"/var/lib/{name.Split(':')[0]}");

    private static bool IsUnbounded(UnitStatus unit) =>
        !unit.Directives.Any(directive => directive.Name == "CapabilityBoundingSet")
        || unit["CapabilityBoundingSet"].Contains("cap_dac_override", StringComparison.Ordinal);

    private static T[]? Join<T>(IEnumerable<T>? first, IEnumerable<T> second) =>
        (first ?? []).Union(second).ToArray() is [_, ..] all ? all : null;

    private static uint? FindGroup(string name) =>
        uint.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out uint id) ? id : HostUser.FindGroup(name);

    private static IEnumerable<string> PathsOf(UnitStatus unit, string property) =>
        from word in UnitStatus.Words(unit[property])
        let path = Path.TrimEndingDirectorySeparator(word.TrimStart('-', '+'))
        where path != "/" && !GuestFolders.Any(own => ReleaseRules.Covers(own, path))
        select path;
}
