using System.Net;

namespace VersionManager.DataPath.FlowCaching;

/// <summary>A guest's TCP connection that the <see cref="FlowCache"/> forwards.</summary>
/// <param name="Remote">The other end, as on the network.</param>
/// <param name="Local">This end, as on the network.</param>
/// <param name="SeenPort">The other end's port, as the guest sees it.</param>
/// <param name="GuestPort">The guest's own port.</param>
internal sealed record CachedConnection(IPEndPoint Remote, IPEndPoint Local, int SeenPort, int GuestPort);
