using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>HTTP connections to a member's client port or peer port.</summary>
internal sealed class Port(Options options, string host, bool isPeer) : IDisposable
{
    public const int TimeoutSeconds = 5;

    private HttpClient? _client;

    public string Url => isPeer ? options.PeerUrl(host) : options.ClientUrl(host);

    public HttpClient Client => _client ??= CreateClient();

    /// <summary>How often the server has presented its certificate.</summary>
    public int Handshakes { get; private set; }

    private bool HasTls => isPeer ? options.HasPeerTls : options.HasClientTls;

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
            ConnectAsync(IPAddress.Any, new DnsEndPoint(host, new Uri(Url).Port), late.Token)
                .AsTask()
                .GetAwaiter()
                .GetResult()
                .Dispose();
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
            : isPeer ? " The peer certificate must be valid for clients, and for this node's address."
            : " If etcd rejects the recipe's certificate, set ETCD_ROOT_CERT_FILE and ETCD_ROOT_KEY_FILE.";
        return new($"{Url}: {cause.Message.TrimEnd('.')}.{advice}");
    }

    public void Dispose() => _client?.Dispose();

    private static async ValueTask<Stream> ConnectAsync(IPAddress from, DnsEndPoint to, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(new IPEndPoint(from, 0));
            await socket.ConnectAsync(IPAddress.Parse(to.Host), to.Port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private HttpClient CreateClient()
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = TimeSpan.FromSeconds(TimeoutSeconds),
        };
        if (HasTls)
            AddTls(handler);
        return new(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    private void AddTls(SocketsHttpHandler handler)
    {
        SslClientAuthenticationOptions tls = handler.SslOptions = Tls.For(options, host, isPeer);
        RemoteCertificateValidationCallback verify = tls.RemoteCertificateValidationCallback!;
        tls.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            Handshakes++;
            return verify(sender, certificate, chain, errors);
        };
        if (!isPeer || !IPAddress.IsLoopback(IPAddress.Parse(host)) || tls.ClientCertificateContext is not { } identity)
            return;
        // The peer port accepts a certificate only from an address that it names.
        var own = IPAddress.Parse(options.Hook.Require("VM_ADDRESS"));
        IPAddress[] candidates = [own, IPAddress.Loopback];
        IPAddress from = candidates.FirstOrDefault(address => Tls.Names(identity.TargetCertificate, address), own);
        handler.ConnectCallback = (context, cancellation) => ConnectAsync(from, context.DnsEndPoint, cancellation);
    }
}
