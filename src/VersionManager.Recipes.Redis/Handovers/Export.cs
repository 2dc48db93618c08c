using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Hands each server of a version to the service that was imported, or to a new one.</summary>
internal sealed class Export(Hook hook) : IExport
{
    private const string ProgramVariable = "EXPORT_PROGRAM";

    // Null if the guest runs the host's program.
    private string? _program = hook[ProgramVariable];

    public IReplicatedHandover? Replication => Replicated;

    private ReplicatedExport? Replicated
    {
        get
        {
            if (hook.Plan.ExportSparePort is not int port)
                return null;
            Destination to = Destinations().Single();
            return new(hook, port, to.Service, () => ClientOf(to), hasOwnPrograms: _program is not null);
        }
    }

    public HostPlan Plan()
    {
        Dictionary<string, string> variables = [];
        if (hook["VM_ROOT"] is not null)
        {
            HostClient guest = ReleaseClient(
                Destination.Observe(hook, 0, null, null) with
                {
                    Origin = Origin.ReadAll(hook).FirstOrDefault(),
                }
            );
            _program = variables[ProgramVariable] = new Info(string.Concat(guest.Try("INFO").Values)).IsValkey
                ? "valkey-server"
                : "redis-server";
        }
        List<Finding> findings = [];
        var plan = new HostPlan();
        ClusterRole? role = null;
        List<HandoverMethod> methods = [];
        Destination[] all = [.. Destinations()];
        foreach (Destination to in all)
        {
            (ServerFacts server, HostConfig config, Finding[] warnings) = RequireGuest(to);
            // A new service gets its own configuration, which names no file in the data folder.
            HostConfig ofHost = to.IsOrigin ? config : new HostConfig([]).WithCommandsOf(config);
            methods.Add(new(to.Service, server, ofHost, IsAlone: all is [{ HasSentinel: false }]));
            (Service service, string? sentinel) = (to.Service, to.HasSentinel ? to.SentinelUnit : null);
            if (to.IsOrigin)
            {
                var unsaved = UnsavedChanges.Observe(service, server, config, isImport: false);
                findings.AddRange([.. unsaved.Check(), .. unsaved.Steps(false).SelectMany(step => step.Check())]);
                findings.AddRange(
                    to.ChangesProgram ? AdapterOf(to).Check(HostConfig.Read(service.Config), new(server.Info.Release)) : []
                );
                findings.Add(Finding.Note($"{service.Unit ?? "The server"} starts again with {service.Config}."));
                if (to.Succeeds)
                    plan = plan with { State = [.. plan.State ?? [], to.Origin!.Data], SetAside = true };
                plan = service.AddTo(plan, server, sentinel);
            }
            else
            {
                var folder = ExportFolder.Observe(service.Data, to.Name);
                bool exists = HostFiles.Exists(service.ConfigFolder) || HostFiles.Exists(Systemd.FileOf($"{to.Name}.service"));
                findings.AddRange([
                    .. to.CheckNew(folder.Target, exists && !ExportedRelease.IsUnfinished),
                    .. folder.Check(service.Account),
                    .. to.CheckPackageUnit(config.Port, unit =>
                        Systemd.Property(unit, "UnitFileState") == "enabled" && Systemd.MainProcess(unit) == 0
                    ),
                ]);
                // This fails if the host lacks a module.
                Probe.OfDefaults(service, config);
                plan = plan with { State = [.. plan.State ?? [], folder.Target] };
                plan = (service with { Data = folder.Target }).AddTo(
                    plan,
                    server,
                    sentinel,
                    "--logfile",
                    $"{folder.Target}/server.log"
                );
            }
            findings.AddRange(warnings);
            variables[to.Variable("SNAPSHOT")] = server.IsVolatile ? server.Snapshot : "";
            role ??= server.Role;
        }
        HandoverMethod method = methods.MaxBy(each => each.Server.Info.RestartSeconds)!.Observe(hook);
        int? port = method.FindSparePort();
        if (port is not null)
        {
            ServerFacts guest = ClientOf(all[0]).RequireServer(hasOwnPrograms: _program is not null);
            string data = plan.State?[0] ?? all[0].Service.Data;
            variables = variables.Concat(ReplicatedHandover.Describe(ReplicatedExport.Kind, guest, data)).ToDictionary();
        }
        plan = plan.With(findings) with { Variables = variables, ExportRole = role, ExportSparePort = port };
        return method.AddTo(plan);
    }

    public IEnumerable<Step> Prepare() =>
        Destinations()
            .SelectMany(to => to.IsOrigin ? [.. ChangeProgram(to), SaveChanges(to)] : Install(to))
            .Concat(Replicated?.Prepare() ?? []);

    public IEnumerable<Step> Adopt() =>
        Destinations()
            .SelectMany<Destination, Step>(to =>
                [
                    new ServiceStep(null, () => KeepRole(to)),
                    .. to.IsOrigin ? to.Origin!.Guard().Select(step => step.Reversed()) : [],
                    .. to.Service.CreateRuntimeFolder(),
                ]
            );

    public IEnumerable<Step> Finish()
    {
        foreach (Destination to in Destinations())
        {
            yield return new ServiceStep(Step.RemovesRecipeFiles, () => RemoveRecipeFiles(to));
            if (to is not { IsOrigin: false, Service.Unit: string unit })
                continue;
            yield return new EnableUnit(unit, to.Origin?.Unit);
            if (to.HasSentinel || HostFiles.Exists(to.SentinelConfig))
                yield return new EnableUnit(to.SentinelUnit!, to.Origin?.SentinelUnit);
            else if (to.Origin?.SentinelUnit is string stale)
                yield return new EnableUnit(unit, stale);
        }
    }

    // The guest has stopped, so its role can no longer change.
    private void KeepRole(Destination to)
    {
        (Service service, StateFolder state) = (to.Service, to.Service.State);
        string WithRole(string text) =>
            ConfigEdits.WithRole(text, HostFiles.Read(state.Role)) ?? throw new HookException($"{state.Role} is damaged.");
        if (HostFiles.Exists(state.Role))
            service.Edit(service.Config, null, WithRole).Apply();
        to.CheckSentinel(HostFiles.IsFile(to.SentinelConfig)).Require();
        if (!to.HasSentinel)
            return;
        (string file, string guest) = (to.SentinelConfig!, ConfigEdits.PortableSentinel(HostFiles.Read(state.Sentinel)));
        if (to.IsOrigin)
            new EditFile(file, null, host => ConfigEdits.ReturnedSentinel(host, guest)) { Unit = to.SentinelUnit }.Apply();
        else
        {
            int port = HostConfig.Parse($"port 26379\n{guest}").Port;
            HostFiles.Write(file, ConfigEdits.WithImportedBind(guest, ImportedListeners.Of(hook), port));
        }
    }

    private static SettingAdapter AdapterOf(Destination to)
    {
        HostConfig none = new([]);
        // The imported program may have been removed while the server was managed.
        Service imported = HostFiles.IsFile(to.Origin!.Program) ? to.Origin.FindService() : to.Service;
        return SettingAdapter.Between(Probe.OfDefaults(imported, none), Probe.OfDefaults(to.Service, none));
    }

    private static IEnumerable<Step> ChangeProgram(Destination to)
    {
        if (!to.ChangesProgram)
            yield break;
        Service service = to.Service;
        // The file's earlier marks are of another program, so they stay.
        string mark = $"# Not in {service.Program}: ";
        yield return service.Edit(
            service.Config,
            null,
            text => AdapterOf(to).Adapt(text, mark),
            text => SettingAdapter.Restore(text, mark)
        );
        var step = new SetUnitProgram(service.Unit!, Service.UnitPrograms, service.Program, to.Origin!.Program, "libsystemd.so");
        yield return step;
        if (to.SentinelUnit is string sentinel)
            yield return step with
            {
                Unit = sentinel,
                Arguments = _ => ["--sentinel"],
            };
    }

    private ServiceStep SaveChanges(Destination to) => new(null, () =>
        {
            (ServerFacts server, HostConfig config, _) = RequireGuest(to);
            UnsavedChanges.Observe(to.Service, server, config, isImport: false).Save(to.Origin!.IsGuarded);
        });

    private void RemoveRecipeFiles(Destination to)
    {
        Service service = to.Service;
        if (hook[to.Variable("SNAPSHOT")] is string snapshot && HostFiles.Exists(service.State.Transient))
            HostFiles.Delete(service.State[Path.GetFileName(snapshot)]);
        HostFiles.Delete(service.State.Transient);
        service.RemoveRecipeFiles(to.Origin?.Acl);
    }

    private IEnumerable<Destination> Destinations()
    {
        List<Origin> origins = Origin.ReadAll(hook);
        for (
            int index = 0;
            index < Math.Max(1, origins.Count) || HostFiles.IsFile(InRelease(Options.FurtherFile(index)));
            index++
        )
        {
            var to = Destination.Observe(hook, index, origins.ElementAtOrDefault(index), _program);
            to.CheckHost(Variables.Bin.Text(hook)).Require();
            (to.IsOrigin ? [] : Host.CheckProgram(to.Service.Program)).Require();
            yield return to;
        }
    }

    private string InRelease(string name) => Path.Combine(hook.Require("VM_PATH"), name);

    private (ServerFacts Server, HostConfig Config, Finding[] Warnings) RequireGuest(Destination to)
    {
        HostClient client = ClientOf(to);
        ServerFacts server = client.RequireServer(hasOwnPrograms: _program is not null);
        Finding[] findings =
        [
            .. Destination.CheckGuest(server),
            .. server.CheckModules(client.Config),
            .. client
                .Config.Named("loadmodule")
                .SelectMany(line => Host.CheckProgram(RawText.Decode(Words.Split(line).ElementAtOrDefault(1) ?? "/"))),
            .. to.CheckSentinel(HostFiles.IsFile(to.SentinelConfig)),
        ];
        if (to.IsSocketOnly)
            server = server.With("port", "0");
        HostConfig config = to.ChangesProgram ? AdapterOf(to).Adapt(client.Config) : client.Config;
        return (Destination.AsConfigured(server, config), config, findings.Require());
    }

    private HostClient ClientOf(Destination to) => to.IsOrigin ? OriginClient(to) : ReleaseClient(to);

    private HostClient OriginClient(Destination to)
    {
        var config = HostConfig.Read(to.Service.Config);
        to.CheckPlace(config).Require();
        var client = HostClient.For(
            hook,
            to.Service,
            config,
            to.IsSocketOnly ? to.Origin!.Address : Binding.Loopback,
            to.Origin!.Port
        );
        if (!to.Succeeds)
            return client;
        HostClient ofRelease = ReleaseClient(to);
        to.CheckAccess(config, ofRelease.Config).Require();
        return client with { Password = ofRelease.Password };
    }

    private HostClient ReleaseClient(Destination to)
    {
        string?[] names =
        [
            to.Index > 0 ? Options.FurtherFile(to.Index) : Variables.Config.Text(hook),
            "redis.conf",
            "valkey.conf",
        ];
        string? file = names.OfType<string>().Select(InRelease).FirstOrDefault(HostFiles.IsFile);
        var config = new HostConfig([
            .. HostConfig.Parse(Variables.SecretConfig.Raw(hook) ?? "").Lines,
            .. file is null ? [] : HostConfig.Read(file, InRelease("")).Lines,
        ]);
        int port = to.Index == 0 && Variables.Port.Number(hook) is > 0 and int given ? given : config.Port;
        HostClient client = to.IsSocketOnly
            ? HostClient.For(hook, to.Service, config, to.Origin!.Address, 0)
            : HostClient.For(hook, to.Service, config, Binding.Loopback, port);
        return client with { Password = client.Password ?? config["requirepass"] };
    }

    private IEnumerable<Step> Install(Destination to)
    {
        (Service service, string application, string version) = (to.Service, hook.Require("VM_APPLICATION"), "");
        // The folder is the user's, so that CONFIG REWRITE and ACL SAVE work.
        yield return new CreateFolder(service.ConfigFolder, "750");
        yield return new ServiceStep(null, () =>
        {
            (ServerFacts server, HostConfig config, _) = RequireGuest(to);
            HostFiles.Write(to.AclFile, ConfigEdits.Join(server.Users));
            string text = to.Configure(server, config, Probe.OfDefaults(service, config));
            HostFiles.Write(service.Config, ConfigEdits.WithImportedBind(text, ImportedListeners.Of(hook), server.Port));
            version = server.Info.Release;
        });
        if (service.Unit is null)
            yield break;
        yield return new InstallUnit(Systemd.FileOf(service.Unit), () => service.Describe(application, version));
        Service sentinel = service with { Config = to.SentinelConfig!, Socket = null };
        if (to.HasSentinel)
            yield return new InstallUnit(Systemd.FileOf(to.SentinelUnit!), () =>
                sentinel.Describe(application, version, "--sentinel")
            );
    }
}
