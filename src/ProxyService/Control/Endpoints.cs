using System.Text.Json.Serialization.Metadata;
using VersionManager.Contracts;

namespace VersionManager.ProxyService.Control;

/// <summary>A group of routes of the control API.</summary>
/// <remarks>Every handler becomes a plain <see cref="RequestDelegate"/>. Any other delegate would need generated code under
/// Native AOT.</remarks>
internal abstract class Endpoints
{
    protected static ContractsJson Json => ContractsJson.Default;

    public abstract void Map(IEndpointRouteBuilder routes);

    /// <summary>Responds with the handler's result as JSON.</summary>
    protected static RequestDelegate Ok<T>(JsonTypeInfo<T> type, Func<HttpContext, T> handler) =>
        http => Answers.WriteAsync(http, handler(http), type);

    protected static RequestDelegate Ok<T>(JsonTypeInfo<T> type, Func<HttpContext, Task<T>> handler) =>
        async http => await Answers.WriteAsync(http, await handler(http), type);

    /// <summary>Responds with 204 once the handler has returned.</summary>
    protected static RequestDelegate NoContent(Func<HttpContext, Task> handler) => Empty(StatusCodes.Status204NoContent, handler);

    protected static RequestDelegate NoContent(Action<HttpContext> handler) => NoContent(AsTask(handler));

    /// <summary>Responds with 202: the handler has started work that continues.</summary>
    protected static RequestDelegate Accepted(Func<HttpContext, Task> handler) => Empty(StatusCodes.Status202Accepted, handler);

    protected static RequestDelegate Accepted(Action<HttpContext> handler) => Accepted(AsTask(handler));

    private static RequestDelegate Empty(int status, Func<HttpContext, Task> handler) =>
        async http =>
        {
            await handler(http);
            http.Response.StatusCode = status;
        };

    private static Func<HttpContext, Task> AsTask(Action<HttpContext> handler) =>
        http =>
        {
            handler(http);
            return Task.CompletedTask;
        };
}
