using System.Collections.Concurrent;

namespace VersionManager.GatewayService.Tests.Transparency;

/// <summary>
/// Sends each generated request directly and through the gateway, and compares what both ends see. It tolerates only the
/// differences in docs/reference/gateway.md. Set <c>VM_GATEWAY_SEEDS</c> to run more seeds.
/// </summary>
public sealed class DifferentialTests
{
    private static readonly int Seeds = int.TryParse(Environment.GetEnvironmentVariable("VM_GATEWAY_SEEDS"), out int count)
        ? count
        : 250;
    private static readonly HashSet<string> Ignored = new(
        "Connection Transfer-Encoding Content-Length Expect VM-Version X-Forwarded-For X-Forwarded-Host X-Forwarded-Proto".Split(
            ' '
        ),
        StringComparer.OrdinalIgnoreCase
    );

    private readonly ConcurrentQueue<RawMessage> _received = [];
    private RawMessage _response = null!;

    [Theory]
    [InlineData("single", 1)]
    [InlineData("cutover", 1)]
    [InlineData("none", 1)]
    [InlineData("none", 2)]
    public async Task Exchange_ThroughTheGateway_EqualsTheDirectOne(string strategy, int versions)
    {
        using var server = new RawServer(HandleAsync);
        await using TestGateway gateway = await Strategies.StartAsync(strategy, [.. Enumerable.Repeat(server.Port, versions)]);
        foreach (int seed in Enumerable.Range(0, Seeds))
        {
            (RawMessage request, _response) = new MessageGenerator(seed).Generate();
            Exception? failure = await Record.ExceptionAsync(() => CompareAsync(request, server.Port, gateway.Port, versions));
            Assert.True(failure is null, $"Seed {seed}: {failure?.Message}\n{request.Head}{_response.Head}");
        }
    }

    private async Task CompareAsync(RawMessage request, int serverPort, int gatewayPort, int versions)
    {
        _received.Clear();
        RawMessage direct = await RawConnection.ExchangeAsync(serverPort, request);
        RawMessage proxied = await RawConnection.ExchangeAsync(gatewayPort, request);

        Assert.Equal(DescribeResponse(direct), DescribeResponse(proxied));
        if (direct["Content-Length"] is { } length && direct.Status != "204")
            Assert.Equal(length, proxied["Content-Length"]);
        Assert.InRange(_received.Count - 1, 1, versions);
        foreach (RawMessage received in _received.Skip(1))
        {
            Assert.Equal(DescribeRequest(_received.First()), DescribeRequest(received));
            if (request["Transfer-Encoding"] is null)
                Assert.Equal(request["Content-Length"] ?? "0", received["Content-Length"] ?? "0");
        }
    }

    private async Task<bool> HandleAsync(RawConnection connection, RawMessage head)
    {
        RawMessage response = _response;
        if (head["Expect"] is not null)
            await connection.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n");
        _received.Enqueue(await connection.ReadBodyAsync(head));
        await connection.WriteAsync(response.Head + response.FramedBody);
        return response["Connection"] is null;
    }

    private static string DescribeResponse(RawMessage response) =>
        string.Join(
            '\n',
            [
                response.StartLine,
                .. Fields(response).SelectMany(field => field.Select(value => $"{field.Key}: {value}")),
                response.Body,
            ]
        );

    // Repeated request headers may arrive as one list.
    private static string DescribeRequest(RawMessage request) =>
        string.Join(
            '\n',
            [
                request.StartLine[..^" HTTP/1.1".Length],
                .. Fields(request)
                    .Select(field => $"{field.Key}: {string.Join(field.Key == "COOKIE" ? "; " : ", ", field)}".TrimEnd(' ')),
                request.Body,
            ]
        );

    private static IEnumerable<IGrouping<string, string>> Fields(RawMessage message) =>
        message
            .Headers.Where(header => !Ignored.Contains(header.Name))
            .GroupBy(header => header.Name.ToUpperInvariant(), header => header.Value)
            .OrderBy(field => field.Key, StringComparer.Ordinal);
}
