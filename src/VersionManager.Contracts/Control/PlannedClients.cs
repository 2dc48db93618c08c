namespace VersionManager.Contracts.Control;

/// <summary>Connections of one client that are open when a cutover is planned.</summary>
/// <param name="Address">The client's address, or <c>local</c> for a Unix socket.</param>
/// <param name="Name">What the server knows the client as; null if it is unknown.</param>
/// <param name="Connections">How many there are.</param>
/// <param name="IsPooled">Whether a pooler keeps them open through the cutover.</param>
public sealed record PlannedClients(string Address, string? Name, int Connections, bool IsPooled)
{
    /// <summary>The address of the member that has them.</summary>
    public string? Member { get; init; }
}
