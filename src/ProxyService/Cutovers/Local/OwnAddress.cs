namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>The address by which other members know this node.</summary>
internal sealed record OwnAddress(string Value);
