using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>The client of a node's control API, with a method for each of its requests.</summary>
/// <remarks>Every method throws <see cref="NodeException"/> when the daemon cannot be reached and <see cref="ProblemException"/>
/// when it refuses. A daemon before <see cref="DaemonVersions.Oldest"/> is only asked for its description.</remarks>
internal sealed partial class NodeClient(NodeConnection connection, ControlChannel channel, bool acceptsAnyDaemon = false)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(100);

    private const string NodePath = "/v1/node";

    // Only success is remembered: another operator may upgrade the daemon, and nobody downgrades one.
    private volatile bool _isSupported;

    /// <summary>Returns once the daemon answers. One that reports a full disk or damaged rules serves all the same.</summary>
    public async Task CheckAsync(CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, "/v1/health");
        (await RawAsync(request, TimeSpan.FromSeconds(15), cancellation).ConfigureAwait(false)).Dispose();
    }

    /// <summary>The node, as its daemon describes it.</summary>
    public async Task<NodeInfo> GetNodeAsync(CancellationToken cancellation)
    {
        byte[] response = await SendAsync(HttpMethod.Get, NodePath, null, TimeSpan.Zero, cancellation).ConfigureAwait(false);
        NodeInfo info = Read(response, ContractsJson.Default.NodeInfo);
        _isSupported = info.IsAtLeast(DaemonVersions.Oldest);
        return info;
    }

    /// <summary>Fails if the daemon is older than a version.</summary>
    public async Task RequireAsync(Version needed, CancellationToken cancellation) =>
        (await GetNodeAsync(cancellation).ConfigureAwait(false)).Require(connection.Name, needed);

    /// <summary>Closes the channel, also for other clients that share it.</summary>
    public void Close() => channel.Dispose();

    private Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation, int waitSeconds = 0) =>
        ReadAsync(SendAsync(HttpMethod.Get, path, null, TimeSpan.FromSeconds(waitSeconds), cancellation), type);

    private Task<byte[]> DeleteAsync(string path, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Delete, path, null, TimeSpan.Zero, cancellation);

    private Task<byte[]> PostAsync<T>(string path, T body, CancellationToken cancellation, TimeSpan more = default) =>
        SendAsync(HttpMethod.Post, path, JsonOf(body), more, cancellation);

    private Task<byte[]> PutAsync<T>(string path, T body, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Put, path, JsonOf(body), TimeSpan.Zero, cancellation);

    private static ByteArrayContent JsonOf<T>(T body) =>
        Json(JsonSerializer.SerializeToUtf8Bytes(body, typeof(T), ContractsJson.Default));

    private static ByteArrayContent Json(byte[] body) =>
        new(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };

    /// <summary>Sends a request; returns the answer's body.</summary>
    private async Task<byte[]> SendAsync(
        HttpMethod method,
        string path,
        HttpContent? content,
        TimeSpan more,
        CancellationToken cancellation
    )
    {
        using HttpRequestMessage request = new(method, path) { Content = content };
        using HttpResponseMessage response = await RawAsync(request, Deadline + more, cancellation).ConfigureAwait(false);
        byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
        return response.IsSuccessStatusCode ? body : throw ToException(request, response, body);
    }

    private async Task<HttpResponseMessage> RawAsync(
        HttpRequestMessage request,
        TimeSpan deadline,
        CancellationToken cancellation,
        HttpCompletionOption read = HttpCompletionOption.ResponseContentRead
    )
    {
        if (!acceptsAnyDaemon && !_isSupported && request.RequestUri?.OriginalString != NodePath)
            await RequireAsync(DaemonVersions.Oldest, cancellation).ConfigureAwait(false);
        if (request.Method != HttpMethod.Get)
            request.Headers.Add(AppEventInfo.OperatorHeader, Escape(OperatorName.Current));
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(deadline);
        try
        {
            return await channel.SendAsync(request, read, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
        {
            throw Late(request, deadline, error);
        }
    }

    private NodeException Late(HttpRequestMessage request, TimeSpan deadline, Exception error) =>
        NodeErrorKind.TimedOut.At(
            connection.Name,
            $"the daemon did not respond to {Describe(request)} in {deadline.TotalSeconds:0} s. "
                + "Look at its log on the node; Install-VmNode restarts it.",
            error
        );

    private async Task<T> ReadAsync<T>(Task<byte[]> response, JsonTypeInfo<T> type) =>
        Read(await response.ConfigureAwait(false), type);

    private T Read<T>(byte[] body, JsonTypeInfo<T> type)
    {
        try
        {
            return ResponseJson.Parse(body, type) ?? throw new JsonException("the response is empty");
        }
        catch (JsonException error)
        {
            throw NodeErrorKind.ProtocolError.At(
                connection.Name,
                $"this module does not understand the daemon's response ({error.Message}). Install-VmNode updates the daemon to the module's version.",
                error
            );
        }
    }

    private Exception ToException(HttpRequestMessage request, HttpResponseMessage response, byte[] body)
    {
        try
        {
            if (
                response.Content.Headers.ContentType?.MediaType is "application/problem+json" or "application/json"
                && ResponseJson.Parse(body, ContractsJson.Default.Problem) is Problem problem
            )
                return new ProblemException(connection.Name, problem);
        }
        catch (JsonException)
        {
            // Reported below.
        }
        return NodeErrorKind.ProtocolError.At(
            connection.Name,
            $"the daemon answered {Describe(request)} with status {(int)response.StatusCode}. Install-VmNode updates the daemon to the module's version."
        );
    }

    private static string Describe(HttpRequestMessage request) => $"{request.Method} {request.RequestUri}";

    private static string Escape(string text) => Uri.EscapeDataString(text);

    private static string Version(string application, Version version) => $"{Escape(application)}/{version}";

    private static string Query(params (string Name, object? Value)[] parameters)
    {
        StringBuilder query = new();
        foreach ((string name, object? value) in parameters)
        {
            if (value is not null)
                query
                    .Append(query.Length == 0 ? '?' : '&')
                    .Append(name)
                    .Append('=')
                    .Append(Escape(Convert.ToString(value, CultureInfo.InvariantCulture)!));
        }
        return query.ToString();
    }
}
