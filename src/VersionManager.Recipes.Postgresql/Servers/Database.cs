namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>A database of a server.</summary>
internal sealed record Database(long Oid, string Name, bool IsTemplate)
{
    /// <summary>The name of its logical copy, until the final copy is complete.</summary>
    public string Staged() => $"vmproxy_cutover_new_{Oid}";
}
