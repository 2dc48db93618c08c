using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Hosts;

/// <summary>The host's users whom a server admits by their id, at its Unix socket.</summary>
public static class PeerUsers
{
    public static readonly Rule PeerUserUnknown = Rule.Warning(
        Harm.Access,
        "These users are not in /etc/passwd, so a guest may not recognize them at its socket: {users}.",
        "Add them to that file, or let them log in with a password."
    );

    /// <summary>Those of the names that the host knows from elsewhere, such as LDAP or systemd's DynamicUser.</summary>
    public static string[] FindUnlisted(IEnumerable<string> names) =>
        [
            .. from chunk in names.Except(NamesIn(File.ReadAllText("/etc/passwd"))).Chunk(500)
            // getent fails if it does not find every name.
            let found = Host.Run("sh", ["-c", """getent passwd -- "$@" || :""", "getent", .. chunk])
            from name in chunk.Intersect(NamesIn(found))
            select name,
        ];

    public static Finding[] Check(string[] unlisted) => unlisted is [] ? [] : [PeerUserUnknown.Of(string.Join(", ", unlisted))];

    private static IEnumerable<string> NamesIn(string passwd) => passwd.Split('\n').Select(line => line.Split(':')[0]);
}
