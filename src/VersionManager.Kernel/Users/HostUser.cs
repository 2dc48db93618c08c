using System.Globalization;

namespace VersionManager.Kernel.Users;

/// <summary>A user of the node, which its guests have too.</summary>
/// <param name="Name">The name.</param>
/// <param name="Id">The user id.</param>
/// <param name="Group">The group id.</param>
/// <param name="Home">The home folder.</param>
/// <param name="Groups">Every group, <paramref name="Group"/> among them.</param>
internal sealed record HostUser(string Name, uint Id, uint Group, string Home, IReadOnlyList<uint> Groups)
{
    /// <summary>Finds a user by name; null where there is none.</summary>
    /// <param name="name">The name.</param>
    /// <param name="passwd">The file of users.</param>
    /// <param name="groupFile">The file of groups.</param>
    public static HostUser? Find(string name, string passwd = "/etc/passwd", string groupFile = "/etc/group")
    {
        string[]? fields = Read(passwd).FirstOrDefault(f => f.Length >= 6 && f[0] == name);
        if (fields is null || !TryId(fields[2], out uint user) || !TryId(fields[3], out uint group))
            return null;
        IEnumerable<uint> others = Read(groupFile)
            .Where(f => f.Length >= 4 && f[3].Split(',').Contains(name))
            .Select(f => TryId(f[2], out uint id) ? id : group);
        return new HostUser(name, user, group, fields[5].Length == 0 ? "/" : fields[5], [.. others.Prepend(group).Distinct()]);
    }

    /// <summary>The name of the user <paramref name="id"/>; the id itself where the node's own file does not have it.</summary>
    public static string NameOf(uint id)
    {
        string text = id.ToString(CultureInfo.InvariantCulture);
        return Read("/etc/passwd").FirstOrDefault(f => f.Length > 2 && f[2] == text)?[0] ?? text;
    }

    /// <summary>The id of the group named <paramref name="name"/>; null when the node has no such group.</summary>
    public static uint? FindGroup(string name)
    {
        foreach (string[] fields in Read("/etc/group"))
            if (fields.Length >= 3 && fields[0] == name && TryId(fields[2], out uint id))
                return id;
        return null;
    }

    /// <summary>The home folder of every user who has one.</summary>
    public static IEnumerable<(string User, string Folder)> ReadHomes() =>
        Read("/etc/passwd").Where(f => f.Length >= 6 && f[5].Length > 1).Select(f => (f[0], f[5]));

    private static IEnumerable<string[]> Read(string path) => File.ReadLines(path).Select(line => line.Split(':'));

    private static bool TryId(string text, out uint id) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out id);
}
