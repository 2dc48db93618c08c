using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Lists the connections that a cutover would close on this node.</summary>
internal sealed class ClientSurvey(IRouterUsage router, IGuestHost guests)
{
    private const int MaximalRows = 200;

    /// <summary>The hook's list, which has names. Without one, the kernel's.</summary>
    public IReadOnlyList<PlannedClients> Of(string application, Cutover cutover, IReadOnlyList<PlannedClients> reported)
    {
        if (!cutover.MovesClients || cutover.CopyOnly)
            return [];
        PlannedClients[] all =
        [
            .. from client in reported.Count > 0 ? reported : FromKernel(new ReleaseKey(application, cutover.From ?? cutover.To))
            orderby client.IsPooled, client.Connections descending, client.Address, client.Name
            select client,
        ];
        return
        [
            .. all.Take(MaximalRows),
            .. from rest in all.Skip(MaximalRows)
            group (long)rest.Connections by rest.IsPooled into kind
            select new PlannedClients("others", null, (int)Math.Min(kind.Sum(), int.MaxValue), kind.Key),
        ];
    }

    // A guest of this node has its private address there.
    private IEnumerable<PlannedClients> FromKernel(ReleaseKey source) =>
        from flows in router.Clients()
        where flows.Application == source.Application && flows.Version == source.Version && flows.OpenFlows > 0
        let address = flows.Client.ToString()
        where !guests.Poolers.Any(pooler => pooler.PrivateAddress == address)
        let guest = guests.All.FirstOrDefault(guest => guest.PrivateAddress == address)
        select guest is null
            ? new PlannedClients(address, null, flows.OpenFlows, IsPooled: false)
            : new PlannedClients("127.0.0.1", $"{guest.Application} {guest.Version}", flows.OpenFlows, IsPooled: false);
}
