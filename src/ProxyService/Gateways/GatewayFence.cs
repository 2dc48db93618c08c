using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Drivers.Namespace;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Sockets;
using VersionManager.ProxyService.Hosting;
using static Tmds.Linux.LibC;

namespace VersionManager.ProxyService.Gateways;

/// <summary>
/// Separates every process of a gateway from the application's versions (docs/reference/gateway.md, "Cutovers").
/// </summary>
internal sealed class GatewayFence(
    PublishedRoutes routes,
    GatewayStore store,
    GatewayPolls polls,
    IGuestHost guests,
    TimeProvider clock,
    ILogger<GatewayFence> log
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    // How long after the grace period a replaced process may take to confirm.
    private static readonly TimeSpan ReplacedTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits until the gateway uses the fenced routes and has nothing in flight. It does not return while that cannot be
    /// confirmed.</summary>
    /// <exception cref="RefusalException">The routes have no fence, or the gateway cannot be inspected.</exception>
    public async Task WaitAsync(string application, CancellationToken cancellation)
    {
        // A process that starts from now on gets the paused routes first.
        GatewayRecord[] gateways = [.. store.All.Where(record => record.Spec.Application == application)];
        if (gateways.Length == 0)
            return;
        if (routes.Of(application) is { FenceMilliseconds: { } grace, Sequence: var sequence })
        {
            var fence = new Fence(sequence, clock.GetTimestamp(), TimeSpan.FromMilliseconds(grace));
            await Task.WhenAll(gateways.Select(gateway => FenceProcessAsync(gateway, fence, cancellation)));
            if (routes.Of(application).FenceMilliseconds is not null)
                return;
        }
        throw new RefusalException(ProblemCode.CutoverBlocked, $"The gateway of '{application}' is not paused.");
    }

    private async Task FenceProcessAsync(GatewayRecord gateway, Fence fence, CancellationToken cancellation)
    {
        try
        {
            if (await WaitForPollAsync(gateway, fence, cancellation) is { IsFenced: false })
                await DisconnectProgramAsync(gateway, fence, cancellation);
        }
        catch (OperationCanceledException)
        {
            GatewayLog.NotFenced(log, gateway.Spec.Application, gateway.Process.Id);
            throw;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new RefusalException(
                ProblemCode.CutoverBlocked,
                $"The gateway program of '{gateway.Spec.Application}' cannot be disconnected: {error.Message}",
                inner: error
            );
        }
    }

    /// <returns>The poll that confirms the paused routes; null if the process has exited or never had routes.</returns>
    private async Task<GatewayPoll?> WaitForPollAsync(GatewayRecord gateway, Fence fence, CancellationToken cancellation)
    {
        while (true)
        {
            long revision = polls.Revision;
            if (!gateway.Process.IsAlive() || polls.LastOf(gateway.Process) is not { } poll)
                return null;
            // An HTTP gateway of an earlier release does not fence, and would resend interrupted writes to the next version.
            bool isProgram = gateway.Spec.Release is not null;
            if (poll.Sequence >= fence.Sequence && (poll.IsFenced || isProgram))
                return poll;
            if (
                store.Find(gateway.Process)?.Retiring is not null
                && clock.GetElapsedTime(fence.Started) >= fence.Grace + ReplacedTimeout
            )
            {
                GatewayLog.Killed(log, gateway.Spec.Application, gateway.Process.Id);
                ProcessCalls.Kill(gateway.Process.Id, SIGKILL);
                await store.EndOf(gateway.Process).WaitAsync(cancellation);
                await ControlGroup.RemoveAsync(gateway.ControlGroup, clock, cancellation);
                return null;
            }
            await polls.WaitAsync(revision, Interval, cancellation);
        }
    }

    private async Task DisconnectProgramAsync(GatewayRecord gateway, Fence fence, CancellationToken cancellation)
    {
        var connections = new ProcessConnections(
            guests
                .All.Where(guest => guest.Application == gateway.Spec.Application)
                .Select(guest => IPAddress.Parse(guest.PrivateAddress))
                .ToHashSet()
        );
        while (clock.GetElapsedTime(fence.Started) < fence.Grace && ProcessesOf(gateway).Any(connections.AnyOpen))
            await Task.Delay(Interval, clock, cancellation);
        // Repeated, because the program may fork or connect during a pass.
        while (ProcessesOf(gateway).Sum(connections.ShutDown) > 0)
            await Task.Delay(Interval, clock, cancellation);
    }

    private static IReadOnlyList<int> ProcessesOf(GatewayRecord gateway)
    {
        IReadOnlyList<int> processes = ControlGroup.Processes(gateway.ControlGroup);
        return processes.Count == 0 && gateway.Process.IsAlive() ? throw new IOException("It has no control group.") : processes;
    }

    private sealed record Fence(long Sequence, long Started, TimeSpan Grace);
}
