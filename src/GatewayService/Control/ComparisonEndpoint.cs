using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Comparison;
using VersionManager.GatewayService.Problems;

namespace VersionManager.GatewayService.Control;

/// <summary><c>GET</c> and <c>PUT /comparison</c> on the control socket.</summary>
internal sealed class ComparisonEndpoint(Mirror mirror)
{
    public async Task HandleAsync(HttpContext context)
    {
        if (mirror.Session is not { } session)
        {
            await new Problem(
                ProblemCode.ShadowNotFound,
                "The gateway has no shadow.",
                null,
                StatusCodes.Status404NotFound
            ).WriteAsync(context.Response);
            return;
        }
        if (HttpMethods.IsGet(context.Request.Method))
        {
            ComparisonInfo info = await session.ReadAsync(context.RequestAborted);
            await context.Response.WriteAsJsonAsync(info, ContractsJson.Default.ComparisonInfo);
            return;
        }
        try
        {
            ComparisonRules? rules = await JsonSerializer.DeserializeAsync(
                context.Request.Body,
                ContractsJson.Default.ComparisonRules
            );
            session.Restart(IgnoreRule.ParseAll(rules?.Ignore));
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            await new Problem(ProblemCode.InvalidRequest, e.Message, null, StatusCodes.Status400BadRequest).WriteAsync(
                context.Response
            );
        }
    }
}
