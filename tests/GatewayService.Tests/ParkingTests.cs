using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.GatewayFakes;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Tests.Transparency;

namespace VersionManager.GatewayService.Tests;

/// <summary>Connections that arrive while many requests wait for the end of a pause.</summary>
public sealed class ParkingTests : IAsyncLifetime
{
    private const int Limit = 5;

    private readonly List<Task<RawMessage>> _requests = [];
    private TestGateway _gateway = null!;

    public async ValueTask InitializeAsync()
    {
        _gateway = await TestGateway.StartAsync(options =>
            options with
            {
                Hold = options.Hold with { ParkingThreshold = 1, PausedLimit = Limit },
            }
        );
        await _gateway.Daemon.AppliedAsync(
            _gateway.Daemon.Publish(new GatewayRoutes(0, []) { IsExclusive = true, IsPaused = true })
        );
        while (_requests.Count < Limit)
        {
            _requests.Add(RawConnection.ExchangeAsync(_gateway.Port, new("POST /a HTTP/1.1", [("Host", "a")])));
            await Wait.UntilAsync(() => _gateway.Service<HoldQueue>().Held == _requests.Count);
        }
    }

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task Parked_PauseEnds_CountTowardsTheLimitAndAreServed()
    {
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await _gateway.Client.GetAsync("a")).StatusCode);
        FakeVersion version = await _gateway.AddAsync("1.0");

        await _gateway.UseAsync("cutover", version.Route);

        Assert.All(await Task.WhenAll(_requests), response => Assert.Equal("201", response.Status));
        Assert.Equal((Limit, 0), (version.Requests.Count, _gateway.Service<HoldQueue>().Held));
    }

    [Fact]
    public async Task Parked_GatewayStopsWithoutSuccessor_GetAResponse()
    {
        await _gateway.StopGatewayAsync();

        Assert.All(await Task.WhenAll(_requests), response => Assert.Equal("503", response.Status));
    }
}
