using Etcdserverpb;

namespace VersionManager.Recipes.Etcd.Servers;

/// <summary>
/// Blocks writes while both versions must run. etcd has no read-only mode, but with a CORRUPT alarm it rejects every change to
/// keys and leases, on all members and connections. The alarm survives restarts and is part of a snapshot.
/// </summary>
internal static class WriteBlock
{
    // No member has this id, which distinguishes the recipe's alarm from a real one.
    private const ulong Owner = 30317;

    /// <summary>Returns once the member has a quorum and has applied all earlier proposals.</summary>
    public static void Barrier(this Server server) => Send(server, new());

    public static void BlockWrites(this Server server) => Change(server, AlarmRequest.Types.AlarmAction.Activate);

    public static void AllowWrites(this Server server)
    {
        try
        {
            if (Send(server, new()).Alarms.Any(IsOwn))
                Change(server, AlarmRequest.Types.AlarmAction.Deactivate);
        }
        catch (LoginException)
        {
            // An import or restart needs no password: a healthy member has a quorum and no alarm.
            if (!Attempt.Succeeds(() => server.Clients.Get("/health")))
                throw;
        }
    }

    public static string? FindOtherAlarm(this Server server) =>
        Send(server, new()).Alarms.FirstOrDefault(alarm => !IsOwn(alarm))?.Alarm.ToString().ToUpperInvariant();

    private static bool IsOwn(AlarmMember alarm) => alarm is { MemberID: Owner, Alarm: AlarmType.Corrupt };

    private static void Change(Server server, AlarmRequest.Types.AlarmAction action) =>
        Send(
            server,
            new()
            {
                Action = action,
                MemberID = Owner,
                Alarm = AlarmType.Corrupt,
            }
        );

    private static AlarmResponse Send(Server server, AlarmRequest request) =>
        server.Session.Call((channel, call) => new Maintenance.MaintenanceClient(channel).Alarm(request, call));
}
