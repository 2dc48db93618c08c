using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Who listens on a port of a release that is to be imported.</summary>
/// <param name="Port">Such as <c>tcp/4369</c>.</param>
/// <param name="Program">The process, for messages.</param>
/// <param name="Unit">Its service, or the socket unit for which systemd listens; null for neither.</param>
internal sealed record PortOwner(string Port, string Program, string? Unit)
{
    /// <summary>Finds the unit of a port in the output of <c>systemctl list-sockets</c>.</summary>
    public static string? SocketUnit(string listing, string port) =>
        listing
            .Split('\n')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(fields => fields is [var address, _, ..] && address.Split(':')[^1] == port.Split('/')[^1])
            ?[1];

    /// <summary>The pause lasts until the port is free, so an owner that stays would make it an outage.</summary>
    /// <exception cref="RefusalException">The port belongs to another unit.</exception>
    public HostPlan Check(HostPlan plan)
    {
        // The operator's commands may stop any unit, but a service's socket unit is easily overlooked.
        if (plan.Unit is null ? Path.GetExtension(Unit) != ".socket" : plan.Units().Contains(Unit))
            return plan;
        // A unit can start its server in a login session, or have Docker listen for it.
        if (plan.Unit is not null && Unit?.Contains("docker", StringComparison.Ordinal) == false)
            throw new RefusalException(
                ProblemCode.HandoverBlocked,
                $"{Port} belongs to {Unit}, not to {plan.DescribeService()}.",
                "Leave the port out of the release. If the service can open it itself, and nothing else needs that unit, "
                    + $"you can instead stop and disable {Unit}, and restart the service."
            );
        string warning =
            $"{Port} belongs to {Unit ?? Program}, outside {plan.DescribeService()}. The import fails unless both stop together.";
        return plan with { Warnings = [.. (plan.Warnings ?? []).Union([warning])] };
    }
}
