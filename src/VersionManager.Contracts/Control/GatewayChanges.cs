namespace VersionManager.Contracts.Control;

/// <summary>Compares gateway settings, in the form of requests that give every field.</summary>
public static class GatewayChanges
{
    /// <summary>The HTTPS port until one is set.</summary>
    public const int DefaultHttpsPort = 443;

    /// <summary>The journal's size limit until one is set.</summary>
    public const long DefaultJournalBytes = 64 << 20;

    /// <summary>A node's settings in that form; the defaults for null.</summary>
    public static SetGatewayRequest Of(GatewaySettingsInfo? gateway) =>
        new(gateway?.Https?.CertificatePath, gateway?.Https?.KeyPath, gateway?.Https?.Port, gateway?.TrustedProxies ?? [])
        {
            Journal = gateway?.JournalBytes is not null,
            JournalBytes = gateway?.JournalBytes,
            Voting = gateway?.Voting is not null,
            VotingIgnore = gateway?.Voting?.Ignore,
        };

    /// <summary>The request that changes only what differs; null if nothing does.</summary>
    public static SetGatewayRequest? Between(SetGatewayRequest from, SetGatewayRequest to)
    {
        var none = new SetGatewayRequest();
        var https = new SetGatewayRequest(to.CertificatePath, to.KeyPath, to.HttpsPort);
        SetGatewayRequest change = none;
        if (https != new SetGatewayRequest(from.CertificatePath, from.KeyPath, from.HttpsPort))
            change = https with { DisableHttps = https == none };
        if (!(from.TrustedProxies ?? []).SequenceEqual(to.TrustedProxies ?? []))
            change = change with { TrustedProxies = to.TrustedProxies };
        if ((from.Journal, from.JournalBytes) != (to.Journal, to.JournalBytes))
            change = change with { Journal = to.Journal, JournalBytes = to.JournalBytes };
        if (from.Voting != to.Voting || !(from.VotingIgnore ?? []).SequenceEqual(to.VotingIgnore ?? []))
            change = change with { Voting = to.Voting, VotingIgnore = to.VotingIgnore };
        return change == none ? null : change;
    }
}
