using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Ports;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/ports</c>: managed ports.</summary>
internal sealed class PortEndpoints(PortRegistry ports) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists the managed ports.
        routes.MapGet("/v1/ports", Ok(Json.IReadOnlyListPortInfo, _ => [.. ports.All.Select(port => port.ToInfo())]));
        // Registers a port.
        routes.MapPost("/v1/ports", NoContent(RegisterAsync));
        // Unregisters a port; with `application`, only if that is its owner.
        routes.MapDelete("/v1/ports/{protocol}/{port}", NoContent(Unregister));
    }

    private async Task RegisterAsync(HttpContext http)
    {
        RegisterPortRequest request = await Requests.ReadAsync(http, Json.RegisterPortRequest);
        Requests.CheckApplication(request.Application);
        if (!Enum.IsDefined(request.Protocol))
            throw Requests.Invalid("protocol: is missing or unknown.", "Write \"Tcp\" or \"Udp\".");
        ports.Register(request.Application, version: null, new ManagedPort(request.Protocol, request.Port), PortSource.Operator);
    }

    private void Unregister(HttpContext http)
    {
        string text = $"{http.Request.RouteValues["protocol"]}/{http.Request.RouteValues["port"]}";
        if (!ManagedPort.TryParse(text, out ManagedPort port))
            throw Requests.Invalid($"'{text}' is not a port.", "Write tcp/PORT or udp/PORT with PORT from 1 to 65535.");
        ports.Unregister(Requests.Query(http, "application"), port);
    }
}
