namespace VersionManager.ProxyService.Traffic;

/// <summary>The address by which other members know this node.</summary>
internal sealed record OwnAddress(string Value);
