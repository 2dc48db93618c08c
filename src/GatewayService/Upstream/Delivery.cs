namespace VersionManager.GatewayService.Upstream;

/// <summary>Tells an <see cref="UpstreamConnection"/> which request it is writing, which the HTTP client does not.</summary>
internal sealed class Delivery
{
    private static readonly AsyncLocal<Delivery> Ambient = new();

    /// <summary>The request that the caller is sending; null for the data of an upgraded connection.</summary>
    public static Delivery? Current => Ambient.Value;

    /// <summary>The connection that got the request's first byte; null while nothing has been sent.</summary>
    public UpstreamConnection? Connection { get; set; }

    /// <summary>Whether a connection refused the request because it had been idle for too long.</summary>
    public bool FoundExpiredConnection { get; set; }

    /// <summary>Sets <see cref="Current"/> until the calling async method returns.</summary>
    public static Delivery Begin() => Ambient.Value = new Delivery();
}
