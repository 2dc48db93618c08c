namespace VersionManager.Recipes.Hooks;

/// <summary>An open connection of the source.</summary>
/// <param name="Address">The client's IP address, or "local".</param>
/// <param name="Name">What the server knows it as; may be empty.</param>
/// <param name="IsPooled">Whether a pooler keeps it open through a cutover.</param>
public sealed record Client(string Address, string Name, bool IsPooled = false)
{
    // The daemon keeps only the end of a hook's output.
    private const int MaximalLines = 100,
        LongestName = 100;

    /// <summary>The name that a client gave itself, and its user; either may be empty.</summary>
    public static string NameOf(string? program, string? user) =>
        string.Join(", ", new[] { program, string.IsNullOrEmpty(user) ? "" : $"user {user}" }.Where(part => part is [_, ..]));

    /// <summary>The address in HOST:PORT or [HOST]:PORT.</summary>
    public static string AddressOf(string endpoint) =>
        endpoint is ['/', ..] || !endpoint.Contains(':') ? "local" : endpoint[..endpoint.LastIndexOf(':')].Trim('[', ']');

    /// <summary>The lines that a check hook prints, before its warnings and its note.</summary>
    public static IEnumerable<string> Lines(IEnumerable<Client> clients)
    {
        Client[] all = [.. clients];
        HashSet<Client> listed =
        [
            .. all.CountBy(client => client)
                .OrderByDescending(group => group.Value)
                .Take(MaximalLines)
                .Select(group => group.Key),
        ];
        return from kind in all.CountBy(client => listed.Contains(client) ? client : new("others", "", client.IsPooled))
            let name = string.Concat(kind.Key.Name.Take(LongestName).Select(c => char.IsControl(c) ? ' ' : c))
            select $"client: {kind.Key.Address} {kind.Value} {(kind.Key.IsPooled ? "pooled" : "direct")} {name}".TrimEnd();
    }
}
