using VersionManager.Contracts.Control;
using VersionManager.Contracts.Signing;
using VersionManager.ProxyService.Signing;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Control;

/// <summary>What an operator asks before signing a tombstone. These routes change nothing.</summary>
internal sealed class SigningEndpoints(VersionTable versions, TrustedOperators operators) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Returns the generation that is needed to sign the next tombstone.
        routes.MapGet("/v1/versions/{application}/{version}/generation", Ok(Json.VersionGeneration, GenerationOf));
        // Checks that the node accepts an operator's key.
        routes.MapPost("/v1/versions/{application}/verify-key", NoContent(VerifyKeyAsync));
    }

    private VersionGeneration GenerationOf(HttpContext http) => new(versions.View.StateOf(Requests.Key(http)).Turn);

    private async Task VerifyKeyAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        KeyProbe probe = await Requests.ReadAsync(http, Json.KeyProbe);
        var statement = new SignedStatement(
            application,
            $"the request for '{application}'",
            KeyProbe.Statement(application),
            probe.Signature
        );
        await operators.RequireAsync(statement, http.RequestAborted);
    }
}
