using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Takes over a server with its Sentinel, or the host's nodes of a Cluster.</summary>
internal sealed class Import(Hook hook) : IImport
{
    public static readonly Rule ChangedSincePlan = Rule.Refusal(
        "The server's settings, users or role have just changed.",
        "Import it again."
    );

    public static IEnumerable<Finding> CheckUnchanged(Origin origin, ServerFacts server) =>
        server.Fingerprint == origin.Hash ? [] : [ChangedSincePlan.Of()];

    public HostPlan Discover()
    {
        (HostPlan plan, List<Finding> findings) = new ImportPlanner(hook, Discovery.ObserveAll(hook)).Decide();
        return plan.With(findings);
    }

    public void Prepare()
    {
        hook.Require("ORIGIN_PORT");
        Origin.ReadAll(hook).ForEach(Prepare);
    }

    public void Revert() => Origin.ReadAll(hook).ForEach(Revert);

    private void Prepare(Origin origin)
    {
        Service service = origin.FindService();
        (Account account, StateFolder state, HostClient client) = (service.Account, service.State, ClientOf(origin, service));
        // An earlier attempt may have left its save point.
        if (origin.IsVolatile)
            client.Call("CONFIG", "SET", "save", "");
        ServerFacts server;
        // A server refuses to stop while it writes its first append-only file.
        while ((server = client.RequireServer()).Info.Has("aof_rewrite_in_progress") || server.Info.Has("aof_rewrite_scheduled"))
            Thread.Sleep(200);
        CheckUnchanged(origin, server).Require();
        // If the import fails, the host's server starts from its files.
        UnsavedChanges.Observe(service, server, client.Config, isImport: true).Save(origin.IsGuarded);
        origin.SetGuard(account, isOn: true);
        account.Command("mkdir", "-p", state.Control).Run();
        // With this file, start.sh takes the data for the version's own, and does not spend the pause on checksums.
        account.Write(state.HandedOver, RawText.From(service.Config));
        account.Delete(state.Transient);
        if (origin.IsVolatile && !account.Can("-e", state[server.Snapshot]))
            account.Write(state.Transient, "");
        if (origin.Carried is not null)
            account.Write(state.Carried, ConfigEdits.Append(origin.Carried));
        if (!server.IsCluster && !server.Info.IsPrimary)
            account.Write(state.Role, $"{server["replicaof"]}\n");
        if (origin.SentinelConfig is not null)
            account.Write(
                state.Sentinel,
                ConfigEdits.PortableSentinel(service.Read(origin.SentinelConfig), origin.IsSentinelWide)
            );
        // Any save point makes both SIGTERM and SHUTDOWN save. This one is never due.
        if (origin.IsVolatile)
            client.Call("CONFIG", "SET", "save", "2147483647 2147483647");
    }

    private void Revert(Origin origin)
    {
        Service service = origin.FindService();
        origin.SetGuard(service.Account, isOn: false);
        service.RemoveRecipeFiles(origin.Acl);
        service.MakeRuntimeFolder();
        if (origin.IsVolatile)
        {
            // A stopped server needs the snapshot, which the plan's ready command deletes.
            if (Candidate.Observe(null, origin.Port).Id == 0)
                return;
            ClientOf(origin, service).Call("CONFIG", "SET", "save", "");
        }
        service.Account.Delete(service.State.Transient);
    }

    private HostClient ClientOf(Origin origin, Service service) =>
        HostClient.For(hook, service, HostConfig.Read(service, service.Config), origin.Address, origin.Port);
}
