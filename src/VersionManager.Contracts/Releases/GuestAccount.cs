using System.Globalization;

namespace VersionManager.Contracts.Releases;

/// <summary>The identity that a release's <c>user</c> stands for, by the rules of the OCI image specification.</summary>
/// <param name="Name">The name in <c>/etc/passwd</c>; null if the user has no entry.</param>
/// <param name="Id">The user id.</param>
/// <param name="Group">The group id.</param>
/// <param name="Home">The home folder.</param>
/// <param name="Groups">The supplementary groups, including <paramref name="Group"/>.</param>
public sealed record GuestAccount(string? Name, uint Id, uint Group, string Home, IReadOnlyList<uint> Groups)
{
    /// <summary>Looks a user up. Numbers and <c>root</c> need no entry.</summary>
    /// <param name="user"><c>USER</c> or <c>USER:GROUP</c>, each a name or a number.</param>
    /// <param name="passwd">The lines of <c>/etc/passwd</c>.</param>
    /// <param name="groups">The lines of <c>/etc/group</c>.</param>
    /// <returns>Null if a name is unknown.</returns>
    public static GuestAccount? Find(string user, IEnumerable<string> passwd, IEnumerable<string> groups)
    {
        string[] parts = user.Split(':');
        string[]? entry = Lookup(Entries(passwd, 4), parts[0]);
        string? wanted = parts.ElementAtOrDefault(1);
        string groupId = wanted is null ? entry?[3] ?? "0" : Lookup(Entries(groups, 3), wanted)?[2] ?? wanted;
        if (parts.Length > 2 || IdOf(entry?[2] ?? parts[0]) is not { } id || IdOf(groupId) is not { } group)
            return null;
        // An explicit group replaces the user's memberships.
        IEnumerable<uint> memberships =
            entry is null || wanted is not null
                ? []
                : Entries(groups, 4)
                    .Where(fields => fields[3].Split(',').Contains(entry[0]))
                    .Select(fields => Number(fields[2]))
                    .OfType<uint>();
        string home = entry?.ElementAtOrDefault(5) is { Length: > 0 } folder ? folder : "/";
        return new GuestAccount(entry?[0], id, group, home, [.. memberships.Prepend(group).Distinct()]);
    }

    private static IEnumerable<string[]> Entries(IEnumerable<string> lines, int fields) =>
        lines.Select(line => line.Trim().Split(':')).Where(entry => entry.Length >= fields && !entry[0].StartsWith('#'));

    private static string[]? Lookup(IEnumerable<string[]> entries, string key) =>
        entries.FirstOrDefault(entry => Number(key) is { } id ? Number(entry[2]) == id : entry[0] == key);

    private static uint? IdOf(string text) => text == "root" ? 0 : Number(text);

    // To the kernel the highest id means "unchanged", which would leave the process running as root.
    private static uint? Number(string text) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint id) && id != uint.MaxValue ? id : null;
}
