namespace VersionManager.Guests.Model;

/// <summary>What makes a guest a shadow. Its memory and CPU limits are in its manifest.</summary>
/// <param name="AllowOutbound">What it may connect to, as <see cref="Contracts.Shadows.OutboundRule"/> writes it.</param>
public sealed record ShadowSpec(IReadOnlyList<string> AllowOutbound);
