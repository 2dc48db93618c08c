using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace FakeNode;

/// <summary>A control API with answers set by a test.</summary>
public sealed class CannedApi : IAsyncDisposable
{
    private static readonly string CertificateRequest = MakeRequest();

    private readonly WebApplication _application;
    private readonly ConcurrentDictionary<string, ConcurrentQueue<CannedAnswer>> _answers = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<(string Line, byte[] Body)> _requests = new();
    private TaskCompletionSource _held = new();
    private FakeRollout _rollout = new();

    // The client makes it up, so responses name it as @SHADOW_ID@.
    private string? _shadowId;

    // The field that GET /v1/node gains when the node joins a fleet.
    private string _fleetKeys = "";

    // The last deployment record that a client has stored.
    private string _deployment = "null";

    private CannedApi(WebApplication application) => _application = application;

    /// <summary>The received requests, as <c>POST /v1/ports?x=y</c>, without their bodies.</summary>
    public IReadOnlyList<string> Requests => [.. _requests.Select(r => r.Line)];

    /// <summary>The body of the last request with that line.</summary>
    public byte[] BodyOf(string line) => _requests.Last(r => r.Line == line).Body;

    /// <summary>The requests with their bodies.</summary>
    public IReadOnlyList<(string Line, byte[] Body)> All => [.. _requests];

    /// <summary>Completes when <see cref="Release"/> is called: for answers that a test holds back.</summary>
    public Task Held => _held.Task;

    /// <summary>Sends the answers that wait for <see cref="Held"/>.</summary>
    public void Release() => Interlocked.Exchange(ref _held, new TaskCompletionSource()).SetResult();

    /// <summary>Forgets all requests and answers.</summary>
    public void Reset()
    {
        Release();
        _answers.Clear();
        _rollout = new();
        _fleetKeys = "";
        _deployment = "null";
        _requests.Clear();
        Defaults();
    }

    /// <summary>Listens on a Unix socket.</summary>
    public static async Task<CannedApi> StartAsync(string socket)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(socket)!);
        File.Delete(socket);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.ListenUnixSocket(socket));
        WebApplication application = builder.Build();
        CannedApi api = new(application);
        api.Defaults();
        application.Run(api.AnswerAsync);
        await application.StartAsync();
        return api;
    }

    /// <summary>Sets the answers to a method and path, without the query: one after another, the last one for good.</summary>
    public void On(string methodAndPath, params CannedAnswer[] answers) =>
        _answers[methodAndPath] = new ConcurrentQueue<CannedAnswer>(answers);

    /// <summary>Sets the answer to a method and path: 200 with that JSON.</summary>
    public void On(string methodAndPath, string json) => On(methodAndPath, new CannedAnswer(200, json));

    /// <summary>Waits until a signal ends the process.</summary>
    public Task StoppedAsync() => _application.WaitForShutdownAsync();

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync(new CancellationToken(true));
        await _application.DisposeAsync();
    }

    private void Defaults()
    {
        On("GET /v1/health", "{}");
        On(
            "GET /v1/node",
            """
            {"id":"f00d","hostName":"fake","address":"192.0.2.7","uplink":"eth0","daemonVersion":"0.7.0",
            "started":"2026-01-02T03:04:05Z","residentBytes":20971520,"isolations":["Namespace","Uml"],"requiresSignature":false,
            "capabilities":["fleet-key-required"]}
            """
        );
        On("POST /v1/fleet/request", CertificateRequest);
        On("GET /v1/app-health", "[]");
        On("GET /v1/events", "[]");
        On("GET /v1/folders", "[]");
        On("GET /v1/gateway-settings", "[]");
        On("GET /v1/gateways", "[]");
        On("GET /v1/guests", "[]");
        On("GET /v1/handovers", "[]");
        On("GET /v1/ports", "[]");
        On("GET /v1/settings", "[]");
        On("GET /v1/shadows", "[]");
        On("GET /v1/versions", "[]");
        On("GET /v1/usage", "[]");
        On("GET /v1/upgrades", """{"sequence":1,"items":[]}""");
        On("GET /v1/traffic", """{"sequence":1,"items":[]}""");
        On("GET /v1/migrations", """{"sequence":1,"items":[]}""");
    }

    private static string MakeRequest()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=fake", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
    }

    private static string FingerprintsIn(JsonNode joining) =>
        JsonSerializer.Serialize(
            joining["authorities"]!
                .AsArray()
                .Select(pem => X509Certificate2.CreateFromPem((string)pem!).GetCertHash(HashAlgorithmName.SHA256))
                .Select(hash => Convert.ToHexStringLower(hash)[..16])
        );

    private async Task AnswerAsync(HttpContext http)
    {
        using MemoryStream body = new();
        await http.Request.Body.CopyToAsync(body);
        _requests.Enqueue(($"{http.Request.Method} {http.Request.Path}{http.Request.QueryString}", body.ToArray()));
        string key = $"{http.Request.Method} {http.Request.Path}";
        if (key.EndsWith("/commit", StringComparison.Ordinal))
            _shadowId = (string?)JsonNode.Parse(body.ToArray())?["shadow"]?["id"];
        if (key == "PUT /v1/fleet")
            _fleetKeys = $"\"fleetKeys\":{FingerprintsIn(JsonNode.Parse(body.ToArray())!)},";
        if (
            key.StartsWith("PUT /v1/deployments/", StringComparison.Ordinal)
            && JsonNode.Parse(body.ToArray())?["record"] is { } record
        )
            _deployment = record.ToJsonString();
        CannedAnswer answer =
            http.Request.Path.StartsWithSegments("/v1/rollouts") && !_answers.ContainsKey(key)
                ? await _rollout.AnswerAsync(http, body.ToArray())
                : Choose(key);
        if (answer.After is not null)
            await answer.After.WaitAsync(http.RequestAborted);
        answer.Effect?.Invoke();
        if (answer.Status == 0)
        {
            http.Abort();
            return;
        }
        http.Response.StatusCode = answer.Status;
        if (answer.Body is null)
            return;
        http.Response.ContentType = answer.Status < 400 ? "application/json" : "application/problem+json";
        string text = answer.Body.Replace("@SHADOW_ID@", _shadowId, StringComparison.Ordinal);
        if (key == "GET /v1/node" && text.StartsWith("{\"id\"", StringComparison.Ordinal))
            text = text.Insert(1, _fleetKeys);
        // Without a length Kestrel sends chunks, with one it does not, so that the client meets both.
        if (text.Length % 2 == 0)
            http.Response.ContentLength = System.Text.Encoding.UTF8.GetByteCount(text);
        await http.Response.WriteAsync(text);
    }

    private CannedAnswer DefaultOf(string[] key) =>
        key switch
        {
            ["GET ", "v1", "deployments", _] => new(
                200,
                $$"""{"record":{{_deployment}},"hasCheckpoint":false,"digests":{},"replaced":[],"runsWorker":true}"""
            ),
            ["GET ", "v1", "versions", _, _, "generation"] => new(200, """{"generation":0}"""),
            ["GET ", ..] => CannedAnswer.Problem("NotFound", "No such path.", 404),
            _ => new(202),
        };

    private CannedAnswer Choose(string key)
    {
        // A last segment that the client makes up, such as a random id, is set as "*".
        string anyLast = key[..(key.LastIndexOf('/') + 1)] + "*";
        if ((_answers.GetValueOrDefault(key) ?? _answers.GetValueOrDefault(anyLast)) is not { } answers)
            return DefaultOf(key.Split('/'));
        lock (answers)
        {
            answers.TryPeek(out CannedAnswer? answer);
            if (answers.Count > 1)
                answers.TryDequeue(out _);
            return answer!;
        }
    }
}
