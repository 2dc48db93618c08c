using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Signing;
using VersionManager.Fleet.Handovers;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Rollouts;
using VersionManager.Fleet.Stopping;
using VersionManager.Fleet.Upgrades;

namespace VersionManager.Fleet.Deployments;

/// <summary>Starts, restarts and stops a deployment's application with the code behind the cmdlets for that.</summary>
internal sealed class ProcessActions(FleetDeployment deployment, IReadOnlyList<GateScript> gates, FleetWork work)
{
    private const int LongestObservation = 3600;

    private readonly ReleaseKey _key = new(deployment.File.Release.Application, deployment.File.Release.Version);
    private readonly RolloutTimes _times = deployment.File.Options.Times;
    private int _restarts;
    private int _cut;

    public int CutRequests => _cut;

    public async Task StartAsync(VmNode node, NodeChanges changes)
    {
        // A crash loop's current attempt has the old settings, and its failure would be taken for the result.
        if (
            changes.Set.Count + changes.Removed.Count > 0
            && changes.Node.Snapshot.Find(_key.Version) is { State: AppVersionState.Upgrading or AppVersionState.Failed }
        )
            await StopAsync(node, _key.Version).ConfigureAwait(false);
        var limit = TimeSpan.FromSeconds(_times.StartTimeout);
        await SendAsync(node).ConfigureAwait(false);
        await new UpgradeFollower(node, work.Output)
            .StartedAsync(_key.Application, _key.Version, limit, work.Cancellation)
            .ConfigureAwait(false);
        if (
            !await Deadline
                .TryWaitAsync(
                    late => NodeWait.UntilAsync(() => FindServingAsync(node, late), late),
                    limit,
                    TimeProvider.System,
                    work.Cancellation
                )
                .ConfigureAwait(false)
        )
            throw NodeErrorKind.TimedOut.At(
                node.Name,
                $"{_key} has no clients after {_times.StartTimeout} s. See Get-AppTraffic."
            );
        work.Output.WriteHost($"{node.Name}: {_key} serves.");
    }

    /// <summary>Returns false if the version already has the stored values of the file's settings.</summary>
    public async Task<bool> RestartAsync(VmNode node, NodeChanges changes, bool withGates)
    {
        AppVersionInfo? running = await node
            .Client.FindVersionAsync(_key.Application, _key.Version, work.Cancellation)
            .ConfigureAwait(false);
        if (
            running?.PendingSettings?.Intersect(changes.Record.Settings.Concat(changes.Node.Record?.Settings ?? [])).Any() != true
            && !LacksFolder(running)
        )
            return false;
        var request = new HandoverRequest(HandoverKind.Restart, _key.Version)
        {
            DrainSeconds = _times.DrainLimit().RequestSeconds,
            Accept = work.Consent.NamesOrNull,
        };
        if (withGates)
            request = request with
            {
                ObserveSeconds = (int)Math.Min(Math.Ceiling(Math.Max(_times.Observe, _times.WaveObserve)), LongestObservation),
                Gates = deployment.File.Options.Gates,
                SampleTimeoutSeconds = _times.SampleTimeout,
            };
        PlannedHandover planned = await PlannedHandover
            .OfAsync(node, _key.Application, request, work.Cancellation)
            .ConfigureAwait(false);
        AppHandover done = await new HandoverDriver(work).RunAsync(planned).ConfigureAwait(false);
        Interlocked.Add(ref _cut, done.CutRequests ?? 0);
        if (withGates)
        {
            await RunScriptsAsync(node, ++_restarts).ConfigureAwait(false);
            work.Output.WriteHost(
                $"{node.Name}: {_key} has the new settings; clients waited {done.Pause?.TotalMilliseconds:0} ms."
            );
        }
        return true;
    }

    /// <summary>A standby that fails only causes a warning, because the deployment has been committed.</summary>
    public async Task RestartStandbysAsync(VmNode node)
    {
        IReadOnlyList<AppVersionInfo> versions = await NodeTraffic
            .ReadVersionsAsync(node, _key.Application, work.Cancellation)
            .ConfigureAwait(false);
        foreach (AppVersionInfo standby in versions.Where(deployment.File.IsStandby))
        {
            if (
                standby.IsDefault
                || (standby.PendingSettings?.Intersect(deployment.File.Secrets).Any() != true && !LacksFolder(standby))
            )
                continue;
            try
            {
                await StopAsync(node, standby.Version).ConfigureAwait(false);
                await node
                    .Client.NewGuestAsync(new(_key.Application, standby.Version, null), work.Cancellation)
                    .ConfigureAwait(false);
                await new UpgradeFollower(node, work.Output)
                    .StartedAsync(_key.Application, standby.Version, TimeSpan.FromSeconds(_times.StartTimeout), work.Cancellation)
                    .ConfigureAwait(false);
            }
            catch (Exception error) when (error is NodeException or ProblemException)
            {
                work.Output.WriteWarning($"{standby.Version} did not restart with the new secrets. {error.Message}");
            }
        }
    }

    /// <summary>Stops the active version last, so that its clients do not fall back to an older one.</summary>
    public async Task StopAsync(VmNode node)
    {
        IReadOnlyList<AppVersionInfo> versions = await NodeTraffic
            .ReadVersionsAsync(node, _key.Application, work.Cancellation)
            .ConfigureAwait(false);
        foreach (
            AppVersionInfo version in versions
                .Where(known =>
                    known.State is not (AppVersionState.Available or AppVersionState.Obsolete or AppVersionState.Withdrawn)
                )
                .OrderBy(known => known.IsDefault)
        )
            await StopAsync(node, version.Version).ConfigureAwait(false);
        work.Output.WriteHost($"{node.Name}: {_key.Application} is stopped. Its data, releases and settings stay.");
    }

    private bool LacksFolder(AppVersionInfo? version) =>
        version?.PendingFolders?.Any(deployment.File.Folders.ContainsKey) == true;

    private async Task SendAsync(VmNode node)
    {
        if (deployment.Release.Source is { } source)
        {
            var request = new SyncVersionRequest(_key.Application, _key.Version, source == node.IPAddress ? null : source);
            await node.Client.SyncVersionAsync(request, work.Cancellation).ConfigureAwait(false);
            return;
        }
        TombstoneSignature? signature = await deployment
            .Author.Signer.SignPublicationAsync(node, _key, work.Cancellation)
            .ConfigureAwait(false);
        await new Publication(deployment.Release, work).SendAsync(node, node.Name, start: true, signature).ConfigureAwait(false);
    }

    private async Task StopAsync(VmNode node, Version version)
    {
        var request = new StopVersionRequest(_times.Drain, Obsolete: false, RemoveState: false, Force: true)
        {
            FinishRequests = _times.FinishRequests,
        };
        var stop = new VersionStop(_key.Application, version, request, deployment.Author.Signer, work.Output);
        Interlocked.Add(ref _cut, (await stop.RunAsync(node, work.Cancellation).ConfigureAwait(false)).CutRequests ?? 0);
    }

    private async Task<AppVersionInfo?> FindServingAsync(VmNode node, CancellationToken cancellation)
    {
        bool isReachable =
            deployment.File.Release.Gateway is null
            || (await node.Client.GetGatewaysAsync(cancellation).ConfigureAwait(false)).Any(gateway =>
                gateway.Application == _key.Application && gateway.State == GatewayState.Running
            );
        AppVersionInfo? found = await node
            .Client.FindVersionAsync(_key.Application, _key.Version, cancellation)
            .ConfigureAwait(false);
        if (found is not { State: AppVersionState.Running, Health: not HealthState.Unhealthy })
            throw NodeErrorKind.UpgradeFailed.At(node.Name, $"{_key} does not serve clients. {found?.Reason}");
        return found.IsDefault && isReachable ? found : null;
    }

    private async Task RunScriptsAsync(VmNode node, int step)
    {
        var context = new GateContext(
            _key.Application,
            _key.Version,
            step == 1 ? "Canary" : "Wave",
            step,
            [node.Name],
            [node.IPAddress!],
            100,
            []
        );
        for (int index = 0; index < gates.Count; index++)
        {
            string? failure = $"It did not finish in {_times.GateTimeout} s.";
            await Deadline
                .TryWaitAsync(
                    async late => failure = await gates[index](context, late).WaitAsync(late).ConfigureAwait(false),
                    TimeSpan.FromSeconds(_times.GateTimeout),
                    TimeProvider.System,
                    work.Cancellation
                )
                .ConfigureAwait(false);
            if (failure is not null)
                throw NodeErrorKind.HandoverFailed.At(
                    node.Name,
                    $"gate script {index + 1} failed after the restart of {_key}. {failure}"
                );
        }
    }
}
