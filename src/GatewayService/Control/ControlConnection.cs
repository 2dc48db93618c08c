using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace VersionManager.GatewayService.Control;

/// <summary>Marks a connection to the gateway's own control socket.</summary>
internal sealed class ControlConnection
{
    private ControlConnection() { }

    /// <summary>Marks every connection that <paramref name="listen"/> accepts.</summary>
    public static void Mark(ListenOptions listen) =>
        listen.Use(next =>
            connection =>
            {
                connection.Features.Set(new ControlConnection());
                return next(connection);
            }
        );

    /// <summary>Whether a request came by such a connection.</summary>
    public static bool Is(HttpContext context) => context.Features.Get<ControlConnection>() is not null;
}
