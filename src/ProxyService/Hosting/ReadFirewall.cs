namespace VersionManager.ProxyService.Hosting;

/// <summary>Reads the host's firewall now, so that the next route table follows its present rules.</summary>
internal delegate Task ReadFirewall(CancellationToken cancellation);
