using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>HTTP connections to a member's client port or peer port.</summary>
internal sealed class Port : IDisposable
{
    public const int TimeoutSeconds = 5;

    private readonly Action<SocketsHttpHandler> _configure;
    private readonly bool _isPeer;
    private HttpClient? _client;

    /// <summary>For a process in a guest.</summary>
    public Port(Options options, string host, bool isPeer)
    {
        (Url, _isPeer) = (isPeer ? options.PeerUrl(host) : options.ClientUrl(host), isPeer);
        _configure = handler => AddTls(handler, options, host);
    }

    public Port(string url, Action<SocketsHttpHandler> configure) => (Url, _configure) = (url, configure);

    public string Url { get; }

    public HttpClient Client => _client ??= CreateClient();

    /// <summary>How often the server has presented its certificate.</summary>
    public int Handshakes { get; private set; }

    private bool HasTls => Url.StartsWith("https:", StringComparison.Ordinal);

    public static string BodyOf(HttpResponseMessage response) => response.Content.ReadAsStringAsync().GetAwaiter().GetResult();

    /// <summary>Sends a GET request, or with a body a POST request. Any status is a response.</summary>
    public HttpResponseMessage Send(string path, byte[]? body = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, Url + path);
        request.Content = body is null ? null : new ByteArrayContent(body);
        foreach ((string name, string value) in headers)
            request.Headers.Add(name, value);
        request.Headers.Host ??= "localhost";
        using var late = new CancellationTokenSource(TimeSpan.FromSeconds(TimeoutSeconds));
        try
        {
            return Client.SendAsync(request, late.Token).GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException or SocketException)
        {
            throw Explain(error);
        }
    }

    /// <exception cref="HookException">No connection is accepted in this time.</exception>
    public void RequireOpen(TimeSpan timeout)
    {
        using var late = new CancellationTokenSource(timeout);
        try
        {
            ConnectAsync(IPAddress.Any, late.Token).AsTask().GetAwaiter().GetResult().Dispose();
        }
        catch (Exception error) when (error is OperationCanceledException or SocketException)
        {
            throw Explain(error);
        }
    }

    public string Get(string path)
    {
        using HttpResponseMessage response = Send(path);
        return response.IsSuccessStatusCode
            ? BodyOf(response)
            : throw new HookException($"{Url}{path} responds with status {(int)response.StatusCode}: {BodyOf(response).Trim()}");
    }

    public T GetJson<T>(string path, Func<JsonNode?, T> read)
    {
        try
        {
            return read(JsonNode.Parse(Get(path)));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new HookException($"{Url}{path} is not etcd's JSON: {error.Message}");
        }
    }

    public string ReadVersion() => GetJson("/version", json => $"{json?["etcdserver"]}");

    public HookException Explain(Exception error)
    {
        if (error is OperationCanceledException)
            return new($"{Url} did not respond in time.");
        Exception cause = error.GetBaseException();
        string advice =
            !HasTls || Handshakes == 0 || cause is HookException ? ""
            : _isPeer ? " The peer certificate must be valid for clients, and for this node's address."
            : " If etcd rejects the recipe's certificate, set ETCD_ROOT_CERT_FILE and ETCD_ROOT_KEY_FILE.";
        return new($"{Url}: {cause.Message.TrimEnd('.')}.{advice}");
    }

    public void Dispose() => _client?.Dispose();

    /// <summary>Takes ownership of the socket.</summary>
    public static async ValueTask<Stream> ConnectAsync(
        Socket socket,
        IPAddress? from,
        IPEndPoint to,
        CancellationToken cancellation
    )
    {
        try
        {
            socket.NoDelay = true;
            if (from is not null)
                socket.Bind(new IPEndPoint(from, 0));
            await socket.ConnectAsync(to, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private ValueTask<Stream> ConnectAsync(IPAddress from, CancellationToken cancellation) =>
        ConnectAsync(
            new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp),
            from,
            IPEndPoint.Parse(Url.Split('/')[2]),
            cancellation
        );

    private HttpClient CreateClient()
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = TimeSpan.FromSeconds(TimeoutSeconds),
        };
        _configure(handler);
        return new(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    private void AddTls(SocketsHttpHandler handler, Options options, string host)
    {
        if (!HasTls)
            return;
        SslClientAuthenticationOptions tls = handler.SslOptions = Tls.For(options, host, _isPeer);
        RemoteCertificateValidationCallback verify = tls.RemoteCertificateValidationCallback!;
        tls.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            Handshakes++;
            return verify(sender, certificate, chain, errors);
        };
        if (!_isPeer || !IPAddress.IsLoopback(IPAddress.Parse(host)) || tls.ClientCertificateContext is not { } identity)
            return;
        // The peer port accepts a certificate only from an address that it names.
        var own = IPAddress.Parse(options.Hook.Require("VM_ADDRESS"));
        IPAddress[] candidates = [own, IPAddress.Loopback];
        IPAddress from = candidates.FirstOrDefault(address => Tls.Names(identity.TargetCertificate, address), own);
        handler.ConnectCallback = (_, cancellation) => ConnectAsync(from, cancellation);
    }
}
