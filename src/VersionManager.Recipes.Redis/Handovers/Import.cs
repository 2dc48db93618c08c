using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Takes over a server with its Sentinel, or the host's nodes of a Cluster.</summary>
internal sealed class Import(Hook hook) : IImport
{
    public static readonly Rule ChangedSincePlan = Rule.Refusal(
        "The server's settings, users or role have just changed.",
        "Import it again."
    );

    public static readonly Rule GroupLosesFiles = Rule.Warning(
        Harm.Access,
        "New data files are closed to the server's group, which has {members}.",
        "They keep the socket, but their backup jobs must run as {user} or root."
    );

    /// <summary>Debian's unit lets the group read snapshots. The entry is that group's line of /etc/group.</summary>
    public static IEnumerable<Finding> CheckGroup(string user, string? entry) =>
        entry?.Split(':')[^1].Split(',').Except(["", user]).ToArray() is [_, ..] members
            ? [GroupLosesFiles.Of(members, user)]
            : [];

    public static IEnumerable<Finding> CheckUnchanged(Origin origin, ServerFacts server) =>
        server.Fingerprint == origin.Hash ? [] : [ChangedSincePlan.Of()];

    public (string Account, string[] Data) Origin =>
        (
            Origins is [var first, ..] ? first.User : throw new HookException("The plan names no server."),
            [.. Origins.Select(each => each.Data)]
        );

    public IReplicatedHandover? Replication => Replicated;

    private List<Origin> Origins => Handovers.Origin.ReadAll(hook);

    private ReplicatedImport? Replicated
    {
        get
        {
            if (hook.Plan.ImportSparePort is not int port)
                return null;
            (Origin origin, Service service) = (Origins[0], Origins[0].FindService());
            HostClient Connect() => ClientOf(origin, service);
            return new(hook, port, Connect, state => AddRecipeFiles(origin, service, Connect().RequireServer(), state));
        }
    }

    public HostPlan Discover(ServerSearch search)
    {
        ImportFacts[] servers = Discovery.ObserveAll(hook, search);
        (HostPlan plan, List<Finding> findings) = new ImportPlanner(hook, servers).Decide();
        foreach (string file in servers.SelectMany(each => each.Certificates).Distinct())
            plan = CertificateFile.Observe(file).AddTo(plan);
        HandoverMethod method = ChooseMethod(servers);
        if (method.FindSparePort() is int port)
        {
            var added = ReplicatedHandover.Describe(ReplicatedImport.Kind, method.Server, method.Service.Data);
            plan = plan with { Variables = plan.Variables!.Concat(added).ToDictionary(), ImportSparePort = port };
        }
        plan = method.AddTo(plan);
        Account account = servers[0].Service.Account;
        return plan.With([
            .. findings,
            .. CheckGroup(account.User, Host.Command("getent", "group", "--", account.Group).TryText()),
            .. servers.SelectMany(each => each.Unsaved.Steps(false)).SelectMany(step => step.Check()),
        ]);
    }

    public IEnumerable<Step> Prepare()
    {
        foreach (Origin origin in Origins)
        {
            Service service = origin.FindService();
            ServerFacts? server = null;
            yield return new ServiceStep(null, () => server = SaveChanges(origin, service));
            foreach (Step step in origin.Guard())
                yield return step;
            yield return new ServiceStep(
                $"The recipe adds a few files to {origin.Data}.",
                () => PrepareRestart(origin, service, server!),
                () => service.RemoveRecipeFiles(origin.Acl)
            );
        }
    }

    public IEnumerable<Step> Recover()
    {
        if (Replicated is { } replicated)
            return [new ServiceStep(null, replicated.Recover)];
        return from origin in Origins
            let service = origin.FindService()
            from step in service.CreateRuntimeFolder().Append(new ServiceStep(null, () => StopSaving(origin, service)))
            select step;
    }

    // The host's servers restart together, so the largest decides.
    private HandoverMethod ChooseMethod(ImportFacts[] servers)
    {
        ImportFacts largest = servers.MaxBy(each => each.Server.Info.RestartSeconds)!;
        bool isAlone = servers is [{ Sentinels: null }] && hook.Plan.Replicas is null;
        return new HandoverMethod(largest.Service, largest.Server, largest.Unsaved.Config, isAlone).Observe(hook);
    }

    private ServerFacts SaveChanges(Origin origin, Service service)
    {
        HostClient client = ClientOf(origin, service);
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
        return server;
    }

    private void PrepareRestart(Origin origin, Service service, ServerFacts server)
    {
        if (hook.Plan.ImportSparePort is not null)
            return;
        AddRecipeFiles(origin, service, server, service.State);
        // Any save point makes both SIGTERM and SHUTDOWN save. This one is never due.
        if (origin.IsVolatile)
            ClientOf(origin, service).Call("CONFIG", "SET", "save", "2147483647 2147483647");
    }

    private static void AddRecipeFiles(Origin origin, Service service, ServerFacts server, StateFolder state)
    {
        HostFiles.OpenFolder(state.Control).Dispose();
        // With this file, start.sh takes the data for the version's own, and does not spend the pause on checksums.
        HostFiles.Write(state.HandedOver, RawText.From(service.Config));
        HostFiles.Delete(state.Transient);
        if (origin.IsVolatile && !HostFiles.Exists(state[server.Snapshot]))
            HostFiles.Write(state.Transient, "");
        if (origin.Carried is not null)
            HostFiles.Write(state.Carried, ConfigEdits.Append(origin.Carried));
        if (!server.IsCluster && !server.Info.IsPrimary)
            HostFiles.Write(state.Role, $"{server["replicaof"]}\n");
        if (origin.SentinelConfig is not null)
            HostFiles.Write(
                state.Sentinel,
                ConfigEdits.PortableSentinel(HostFiles.Read(origin.SentinelConfig), origin.IsSentinelWide)
            );
    }

    private void StopSaving(Origin origin, Service service)
    {
        if (origin.IsVolatile)
        {
            // A stopped server needs the snapshot, which the plan's ready command deletes.
            if (ServerSearch.Observe(origin.Port == 0 ? origin.Unit : null, $"{origin.Port}").Process?.Account != Account.Current)
                return;
            ClientOf(origin, service).Call("CONFIG", "SET", "save", "");
        }
        HostFiles.Delete(service.State.Transient);
    }

    private HostClient ClientOf(Origin origin, Service service) =>
        HostClient.For(hook, service, HostConfig.Read(service.Config), origin.Address, origin.Port);
}
