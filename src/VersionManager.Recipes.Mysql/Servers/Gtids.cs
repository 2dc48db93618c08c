using System.Globalization;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>MariaDB's lists of DOMAIN-SERVER-NUMBER. A domain's numbers rise across servers.</summary>
internal static class Gtids
{
    /// <summary>The last one of each domain, which is a position for replication.</summary>
    public static string Latest(string list) =>
        Format(Parse(list).GroupBy(gtid => gtid.Domain).Select(domain => domain.MaxBy(gtid => gtid.Number)));

    /// <summary>Those that a state lacks. A higher number from another server does not count: histories can fork.</summary>
    public static string Except(string list, string state) =>
        Format(
            Parse(list)
                .Where(gtid =>
                    !Parse(state).Any(has => (has.Domain, has.Server) == (gtid.Domain, gtid.Server) && has.Number >= gtid.Number)
                )
        );

    public static bool IsBehind(string position, string other) => Latest($"{position},{other}") != Latest(position);

    private static string Format(IEnumerable<(ulong Domain, ulong Server, ulong Number)> gtids) =>
        string.Join(',', gtids.Order().Select(gtid => $"{gtid.Domain}-{gtid.Server}-{gtid.Number}"));

    private static IEnumerable<(ulong Domain, ulong Server, ulong Number)> Parse(string list) =>
        from gtid in list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        select gtid.Split('-').Select(Number).ToArray() is [ulong domain, ulong server, ulong number]
            ? (domain, server, number)
            : throw new HookException($"'{gtid}' is not a GTID.");

    private static ulong? Number(string text) =>
        ulong.TryParse(text, CultureInfo.InvariantCulture, out ulong number) ? number : null;
}
