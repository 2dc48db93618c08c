using System.Net;

namespace VersionManager.DataPath.Fencing;

/// <summary>A client's TCP connection to a guest, before and after the node's address translation.</summary>
/// <param name="Client">The client's own address and port.</param>
/// <param name="Server">The address and port that the client connected to.</param>
/// <param name="TranslatedClient">The client's address and port as the guest sees them.</param>
/// <param name="Guest">The guest's private address and its port.</param>
internal sealed record ClientConnection(IPEndPoint Client, IPEndPoint Server, IPEndPoint TranslatedClient, IPEndPoint Guest);
