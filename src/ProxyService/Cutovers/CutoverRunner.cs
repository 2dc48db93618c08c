using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Verifications;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>Plans, starts and cancels the cutovers that this node coordinates.</summary>
internal sealed class CutoverRunner(
    CutoverPlanner planner,
    CutoverAdmission admission,
    RecordExchange exchange,
    TrafficConnect connect,
    CreateMember createMember,
    OwnAddress self,
    VersionTable versions,
    CutoverChecks checks,
    CutoverHooks hooks,
    SharedDecisions decisions,
    StatusBoard board,
    CutoverEvidence evidence,
    TimeProvider clock,
    ILogger<LocalMember> log
) : IAsyncDisposable
{
    private readonly OperationRunner<string, CutoverOperation> _runner = new(clock, log);

    /// <summary>Plans a cutover and runs its checks on every member, without changing anything.</summary>
    /// <exception cref="RefusalException">It could not start, or a check failed.</exception>
    public async Task<SwitchPlan> DryRunAsync(string application, SwitchRequest request, CancellationToken cancellation)
    {
        CutoverPlan plan = await planner.PlanAsync(application, request, cancellation);
        Cutover cutover = plan.Cutover;
        CheckReport[] reports =
            plan.IsTakeover || !plan.IsNeeded
                ? []
                : await Task.WhenAll(cutover.Members.Select(member => CheckAsync(application, member, cutover, cancellation)));
        return cutover.ToPlan(versions.View.TrafficOf(application)) with
        {
            IsNeeded = plan.IsNeeded,
            LastLag = plan.LastLag,
            Facts = FactsOf(plan, reports),
            Notes =
            [
                .. plan.Notes,
                .. reports.Select(report => report.Note).OfType<string>().Distinct().Select(PrintableText.Of),
            ],
            Clients =
            [
                .. from pair in reports.Zip(cutover.Members)
                from client in pair.First.Clients
                select client with
                {
                    Member = pair.Second,
                    Address = PrintableText.Of(client.Address),
                    Name = client.Name is null ? null : PrintableText.Of(client.Name),
                },
            ],
            Warnings =
            [
                .. from pair in reports.Zip(cutover.Members)
                from warning in pair.First.Warnings
                group pair.Second by warning into members
                select PrintableText.Of(
                    members.Count() < reports.Length ? $"On {string.Join(", ", members)}: {members.Key}" : members.Key
                ),
            ],
        };
    }

    /// <summary>Starts or continues an operator's cutover, and returns false if none is needed.</summary>
    /// <exception cref="RefusalException">It cannot start; nothing has changed.</exception>
    public async Task<bool> SwitchAsync(string application, SwitchRequest request, CancellationToken cancellation)
    {
        CutoverPlan plan = await planner.PlanAsync(application, request, cancellation);
        Cutover signed = plan.Cutover with { Signature = request.Signature };
        if (plan.IsNeeded)
            await admission.AdmitAsync(application, signed, cancellation);
        if (plan.IsTakeover)
        {
            versions.Apply(application, new TrafficEvent.CommitDecided(plan.Cutover.Id));
            await exchange.AskAsync(application, plan.Cutover.Members.Except(request.Exclude ?? []), cancellation);
        }
        else if (plan.Continues)
            Continue(application, signed);
        else if (plan.IsNeeded)
            await StartAsync(application, signed, cancellation);
        return plan.IsNeeded;
    }

    /// <summary>Starts a planned cutover.</summary>
    public async Task StartAsync(string application, Cutover cutover, CancellationToken cancellation)
    {
        LocalMember local = createMember(application, cutover);
        await local.JoinAsync(cancellation);
        board.Update(application, status => status with { Coordinating = cutover.Id, Blocker = null });
        ICutoverMember[] remotes =
        [
            .. cutover
                .Members.Except([local.Address])
                .Select(address => new RemoteMember(address, application, cutover, connect)),
        ];
        _runner.Start(
            cutover.Id,
            new CutoverOperation(
                application,
                cutover,
                local,
                remotes,
                exchange,
                versions,
                hooks,
                decisions,
                board,
                evidence,
                clock,
                log
            )
        );
    }

    /// <summary>Aborts the running cutover, or keeps an automatic one from starting. Any member can do so.</summary>
    /// <param name="application">The application.</param>
    /// <param name="target">The version that it must be a cutover to; null for any.</param>
    /// <returns>False if there is none.</returns>
    /// <exception cref="RefusalException">This node has prepared.</exception>
    public bool TryCancel(string application, Version? target = null)
    {
        VersionView view = versions.View;
        TrafficRecord record = view.TrafficOf(application);
        if (record.Pending?.Cutover is { } cutover && cutover.To == (target ?? cutover.To))
        {
            return
                versions.Apply(application, new TrafficEvent.GaveUp(cutover.Id, CutoverRules.Cancelled))
                    is { Pending: null, Last.Failure: not null }
                ? true
                : throw new RefusalException(
                    ProblemCode.CutoverInProgress,
                    $"It is too late to cancel the cutover to {cutover.To}.",
                    "Wait for its decision, then switch back."
                );
        }
        if (target is null || !record.Awaits(target) || !view.Serves(new ReleaseKey(application, target)))
            return false;
        versions.Apply(application, new TrafficEvent.LeftToOperator(target));
        return true;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    // The waiting operation sees the change in the record.
    private void Continue(string application, Cutover cutover)
    {
        if (versions.Apply(application, new TrafficEvent.Continued(cutover)).Pending?.Cutover != cutover)
            throw new RefusalException(
                ProblemCode.CutoverInProgress,
                $"The cutover to {cutover.To} has just been continued or aborted.",
                "Get-AppTraffic shows it."
            );
    }

    private static PlanFact[]? FactsOf(CutoverPlan plan, CheckReport[] reports)
    {
        if (reports.All(report => report.Facts is []))
            return null;
        // A member with an earlier daemon sends only its note.
        IEnumerable<string> notes = plan.Notes.Concat(
            reports.Where(report => report.Facts is []).Select(report => report.Note).OfType<string>()
        );
        IEnumerable<PlanFact> facts = reports
            .SelectMany(report => report.Facts)
            .Union(notes.Select(note => new PlanFact("copy", note)));
        return [.. facts.Select(fact => fact with { Text = PrintableText.Of(fact.Text) })];
    }

    private async Task<CheckReport> CheckAsync(string application, string member, Cutover cutover, CancellationToken cancellation)
    {
        using var deadline = new Deadline(TrafficHooks.Timeout + TimeSpan.FromMinutes(1), clock, cancellation);
        try
        {
            if (member == self.Value)
                return await checks.PlanAsync(application, cutover, deadline.Token);
            await using var connection = new TrafficConnection(member, application, connect);
            TrafficMessage response = await connection.SendAsync(new TrafficMessage(Cutover: cutover), deadline.Token);
            return new CheckReport(response.Note, response.Warnings ?? [])
            {
                Clients = response.Clients ?? [],
                Facts = response.Facts ?? [],
            };
        }
        catch (RefusalException error)
        {
            throw new RefusalException(error.Code, PrintableText.Of($"{member}: {error.Message}"), inner: error);
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            throw new RefusalException(ProblemCode.DeadlineExceeded, $"{member} did not finish its checks.");
        }
    }
}
