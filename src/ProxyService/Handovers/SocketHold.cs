using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Reconciling;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Makes the clients of a service's Unix sockets wait during its import.</summary>
internal sealed class SocketHold(
    ClientPathChoice paths,
    HostListeners listeners,
    ListenerSurvey survey,
    SocketLinks links,
    HostService service,
    SystemdUnits units,
    TrafficReconciler reconciler
)
{
    /// <summary>False if the service's stop may itself connect to a socket, and would wait forever.</summary>
    public async Task<bool> IsPossibleAsync(string application, HostPlan plan, CancellationToken cancellation)
    {
        if (!paths.HostAccepts(plan))
            return false;
        // Without a unit, the recipes send a signal.
        if (plan.Unit is null)
            return true;
        UnitStatus unit = await units.ReadAsync(application, plan.Unit, cancellation);
        // A recipe imports a server without ports only as its unit's main process.
        return unit.StopsBySignal(
            plan.Ports is [] && int.TryParse(unit["MainPID"], out int main) ? main : service.FindServer(plan.Ports ?? [])
        );
    }

    /// <summary>Adds to an import's plan which clients do not wait.</summary>
    public async Task<HostPlan> DescribeAsync(string application, HostPlan plan, CancellationToken cancellation)
    {
        string[] sockets = [.. from grant in plan.Folders ?? [] where grant.Kind == FolderKind.Socket select grant.HostPath];
        if (sockets is [] || await IsPossibleAsync(application, plan, cancellation))
            return plan;
        string note = $"Clients of {string.Join(" and ", sockets)} get errors during this pause.";
        return plan with { Changes = [.. (plan.Changes ?? []).Union([note])] };
    }

    /// <summary>Call this before the service is stopped.</summary>
    public void Begin(string application) => listeners.HoldSockets(application, links.TakeOver);

    public void AfterStop(string application)
    {
        foreach (GrantedPath grant in survey.SocketsOf(application))
            SocketLinks.Unpin(grant);
    }

    /// <summary>Frees the paths for the service. The clients that have waited are disconnected.</summary>
    public Task CancelAsync(string application, CancellationToken cancellation)
    {
        listeners.ReleaseSockets(application);
        return reconciler.WaitForRoutesAsync(cancellation);
    }
}
