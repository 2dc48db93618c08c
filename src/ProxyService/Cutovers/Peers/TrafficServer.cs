using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers.Peers;

/// <summary>Serves peers' <c>traffic</c> connections: record exchanges, dry runs, and the phases of their cutovers.</summary>
internal sealed class TrafficServer(
    RecordExchange exchange,
    CutoverAdmission admission,
    CreateMember createMember,
    CutoverChecks checks,
    RolloutResponder rollouts,
    OwnAddress self,
    VersionTable versions,
    TrafficReconciler reconciler,
    TimeProvider clock
) : IPeerStreamHandler
{
    private const int MaximalConnectionsOfAPeer = 64;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10),
        FenceTimeout = TimeSpan.FromSeconds(2);
    private readonly Dictionary<IPAddress, int> _connections = [];

    /// <inheritdoc/>
    public PeerAnswer Check(PeerRequest request)
    {
        if (request.Application is not { } application || ReleaseRules.Application(application) is not null)
            return StreamStatus.Malformed;
        lock (_connections)
            return _connections.GetValueOrDefault(request.Peer) < MaximalConnectionsOfAPeer
                ? StreamStatus.Accepted
                : StreamStatus.Overloaded;
    }

    /// <inheritdoc/>
    public async Task HandleAsync(PeerStream stream, PeerRequest request, CancellationToken cancellation)
    {
        Count(request.Peer, +1);
        try
        {
            await ServeAsync(stream, request.Peer.ToString(), request.Application!, cancellation);
        }
        finally
        {
            Count(request.Peer, -1);
        }
    }

    private async Task ServeAsync(PeerStream stream, string peer, string application, CancellationToken cancellation)
    {
        TrafficMessage? request = null;
        await Deadline.TryWaitAsync(
            async token => request = await TrafficMessage.ReadAsync(stream, token),
            RequestTimeout,
            clock,
            cancellation
        );
        if (stream.IsUncertified && request is { Traffic: null })
        {
            await new TrafficMessage(Problem: TrafficConnection.LacksKey(peer).ToProblem()).WriteAsync(stream, cancellation);
        }
        else if (request?.Rollout is { } rollout && !stream.IsUncertified)
        {
            await new TrafficMessage(Rollout: await rollouts(application, rollout, cancellation)).WriteAsync(
                stream,
                cancellation
            );
        }
        else if (request?.Traffic is { } traffic)
        {
            TrafficRecord record = await exchange.HearAsync(
                application,
                peer,
                traffic,
                request.Progress,
                asked: null,
                stream.IsUncertified,
                cancellation
            );
            OpenFence? fence = record.Standing == Standing.Suspended ? await FenceAsync(application, cancellation) : null;
            await (exchange.Message(application) with { Fence = fence }).WriteAsync(stream, cancellation);
        }
        else if (
            request?.Cutover is { Generation: not null } cutover
            && cutover.Coordinator == peer
            && cutover.Members.Contains(self.Value)
            && versions.View.TrafficOf(application).IsClustered
        )
        {
            if (request.Phase is null)
                await (await RespondAsync(async () => await checks.PlanAsync(application, cutover, cancellation))).WriteAsync(
                    stream,
                    cancellation
                );
            else
                await TakePartAsync(stream, application, cutover, cancellation);
        }
    }

    // The coordinator takes silence for a node that is off, so the response must not wait for a slow fence.
    private async Task<OpenFence?> FenceAsync(string application, CancellationToken cancellation)
    {
        string? error = null;
        bool isTried = await Deadline.TryWaitAsync(
            async token => error = await reconciler.WaitForInactiveAsync(application, token),
            FenceTimeout,
            clock,
            cancellation
        );
        return isTried && error is null ? null : new OpenFence(error);
    }

    private async Task TakePartAsync(PeerStream stream, string application, Cutover cutover, CancellationToken cancellation)
    {
        TrafficMessage verdict = await RespondAsync(async () =>
        {
            await admission.AdmitProposalAsync(application, cutover, cancellation);
            return null;
        });
        if (verdict.Problem is not null)
        {
            await verdict.WriteAsync(stream, cancellation);
            return;
        }
        await using LocalMember member = createMember(application, cutover);
        var next = new TrafficMessage(Phase: CutoverPhase.Check);
        while (next is ({ Phase: not null } or { Probe: true }) and var request)
        {
            TrafficMessage response = await RespondAsync(async () =>
            {
                if (request.Cutover is { } proposal)
                {
                    // The signature of the copy does not authorize the switch.
                    await admission.AdmitAsync(application, cutover.ContinuedBy(proposal), cancellation);
                    member.Continue(proposal);
                }
                await (request.Phase is { } phase ? member.RunAsync(phase, cancellation) : member.ProbeAsync(cancellation));
                return null;
            });
            if (response.Problem is { } problem)
                member.GiveUp($"{member.Address}: {problem.Title} {problem.Detail}".TrimEnd());
            await response.WriteAsync(stream, cancellation);
            next = null;
            await versions.RunWhileAsync(
                member.IsPending,
                async token => next = await TrafficMessage.ReadAsync(stream, token),
                cancellation
            );
        }
        // If this member aborted between two phases, the coordinator reads this as the response to its next request.
        if (versions.View.TrafficOf(application).Last is { Failure: { } failure } last && last.Cutover.Id == cutover.Id)
            await new TrafficMessage(Problem: new RefusalException(ProblemCode.CutoverAborted, failure).ToProblem()).WriteAsync(
                stream,
                cancellation
            );
    }

    private static async Task<TrafficMessage> RespondAsync(Func<Task<CheckReport?>> run)
    {
        try
        {
            CheckReport? report = await run();
            return new TrafficMessage(
                Note: report?.Note,
                Warnings: report?.Warnings,
                Clients: report?.Clients is [_, ..] clients ? clients : null,
                Facts: report?.Facts is [_, ..] facts ? facts : null
            );
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            return new TrafficMessage(
                Problem: (
                    RefusalException.Of(error) ?? new RefusalException(ProblemCode.InternalError, error.Message)
                ).ToProblem()
            );
        }
    }

    private void Count(IPAddress peer, int change)
    {
        lock (_connections)
        {
            if ((_connections[peer] = _connections.GetValueOrDefault(peer) + change) == 0)
                _connections.Remove(peer);
        }
    }
}
