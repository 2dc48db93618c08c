using System.Globalization;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Hosting;

/// <summary>The lines <c>client: ADDRESS COUNT direct|pooled [NAME]</c> of a check hook.</summary>
internal static class ClientLines
{
    /// <summary>The clients on a line; null if it is another kind of line.</summary>
    public static PlannedClients? Parse(string line) =>
        line.Split(' ', 5) is ["client:", [_, ..] address, var text, ("direct" or "pooled") and var kind, .. var name]
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            ? new PlannedClients(address, name.FirstOrDefault(), count, kind == "pooled")
            : null;
}
