using System.Globalization;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>
/// UUID_SHORT() consists of the server id's last byte, the second of the server's start, and a count of 24 bits. It therefore
/// goes back with a switch to a server that started earlier, unless that restarts.
/// </summary>
internal static class ShortUuids
{
    /// <summary>Whether clients have used the function, and would get lower values from the target.</summary>
    public static bool WouldGoBack(ServerPair servers)
    {
        (ulong last, bool isUsed) = Probe(servers, servers.Source, servers.Cutover.From);
        return isUsed && Probe(servers, servers.Target, servers.Cutover.To).Value < last;
    }

    // Records each call, as long as all of them were the recipe's.
    private static (ulong Value, bool IsUsed) Probe(ServerPair servers, Session server, string version)
    {
        string file = new Options(servers.Hook).State[$"uuid-short-{version}"];
        ulong value = ulong.Parse(server.Value("SELECT UUID_SHORT()"), CultureInfo.InvariantCulture);
        bool isUsed = (value & 0xFFFFFF) != 0 && Files.ReadOrEmpty(file) != $"{value - 1}";
        if (!isUsed)
            Files.Replace(file, $"{value}", isDurable: false);
        return (value, isUsed);
    }
}
