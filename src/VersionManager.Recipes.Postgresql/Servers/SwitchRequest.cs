namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>What the operator has asked for: the application's versions, and the names in POSTGRES_ACCEPT_CHANGES.</summary>
internal sealed record SwitchRequest(string From, string To, bool IsForward, string[] Accepted)
{
    public bool Accepts(string name) => Accepted.Contains(name, StringComparer.OrdinalIgnoreCase);
}
