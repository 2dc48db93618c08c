using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Instance;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Hands a version to the imported server, or to a new one on the host.</summary>
internal sealed class Export : IExport
{
    private readonly Hook _hook;
    private readonly ExportedVersion _version;
    private readonly NewServer? _new;
    private readonly PatroniUnit _unit;
    private readonly TablespaceExport _tablespaces;
    private readonly IReplacement? _replacement;

    public Export(Hook hook)
    {
        _hook = hook;
        (_version, _new, _unit) = (ExportedVersion.Observe(hook), NewServer.Parse(hook), new(hook));
        _version.Check().Require();
        _tablespaces = new(_version, hook);
        _replacement = _new switch
        {
            { ReplacesCluster: true } => new ClusterReplacement(_version, _new),
            { IsRpm: true } => new RpmReplacement(_version, _new),
            _ => null,
        };
    }

    // Patroni connects to the socket before it promotes its server, and so would wait for itself.
    public bool CanHoldSockets => _version.Origin?.Patroni is null;

    private Origin Origin => _version.Origin ?? throw new HookException("The plan names no server.");

    private string Data => _new?.Data ?? Origin.Data;

    private ServerLock ServerLock => new(_version.Application, Origin, _version.OriginUnit);

    public HostPlan Plan()
    {
        DataMove? move = _version.Imported is null ? DataMove.Observe(_version) : null;
        move?.Check(_version).Concat(Host.CheckProgram($"{move.Bin}/postgres")).Require();
        _tablespaces.Check().Require();
        ClusterSuccessor? successor = move is null ? null : FindSuccessor(move);
        RpmSuccessor? rpm = move is null ? null : FindRpm(move);
        (HostPlan plan, List<Finding> findings) = ExportPlan.Decide(ExportFacts.Observe(_version, move, successor, rpm));
        findings.AddRange(successor?.TryConfiguration(Origin.Cluster!, FindDataFiles(), move!.Bin) ?? []);
        if (rpm is not null)
            findings.AddRange(RpmReplacement.TryConfiguration(FindDataFiles(), move!.Bin, move.Major!));
        if (_hook["POOLER_PORT"] is string pooler)
            findings.Add(PoolerImport.PoolerEnds.Of(pooler));
        return plan.With([.. findings, .. ExportedLibraries.Check(_hook, _version, move?.Bin ?? Origin.Bin)]);
    }

    public IEnumerable<Step> Prepare() =>
        [
            .. _new is null && _version.Origin?.Patroni is { } patroni ? _unit.StartOnSocket(patroni) : [],
            .. _version.Origin?.Patroni is null ? [] : (Step[])[_unit.KeepLeaderAtStop(_new?.Bin ?? Origin.Bin, Data)],
            // After a revert, Debian's generator must forget the cluster.
            _new is null
                ? new ServiceStep(null, WaitForLowerLimits)
                : new ReloadUnits().Reversed(),
            .. _replacement?.Prepare() ?? (_new is null ? [] : Create(_new)),
            new ServiceStep(null, Checkpoint),
        ];

    public IEnumerable<Step> Adopt()
    {
        yield return new ServiceStep(null, () =>
            HostService.RemoveStaleLock(_new is { MovesData: true } ? _version.HostData : Data)
        );
        yield return new ServiceStep(null, () => _tablespaces.Adopt(_new), () => _tablespaces.Revert(_new));
        foreach (Step step in _new is null ? ServerLock.Unlock() : [])
            yield return step;
        foreach (Step step in _replacement?.Adopt() ?? [])
            yield return step;
        if (_new is { Cluster: not null, ReplacesCluster: false })
            yield return new ServiceStep(null, () => HostFiles.Write($"{_new.Folder}/start.conf", "auto\n"));
    }

    public IEnumerable<Step> Finish()
    {
        foreach (Step step in _version.Origin?.Patroni is null ? [] : _unit.Restore())
            yield return step;
        // pg_dropcluster may delete the stale data now.
        foreach (Step step in _new is not null && _version.Origin?.Cluster is not null ? ServerLock.Unlock(isStale: true) : [])
            yield return step;
        if (_new is { MovesData: false } && _version is { Origin: not null, Imported: null })
            yield return new ServiceStep(null, RemoveLockFile);
        if (_new is { HasHostsFiles: false } && _version.HasOwnSettings)
            yield return new ServiceStep(null, () => ClusterReplacement.RemoveRecipeFiles(_version, _new));
        foreach (Step step in _replacement?.Finish() ?? [])
            yield return step;
        if (_new?.Cluster is not null)
            yield return new KeepClusterPackages();
        if (_new is { Unit: not null, HasHostsFiles: false } && (_new.Cluster is null || !StartsClustersAtBoot()))
            yield return new EnableUnit(_new.Unit);
        foreach (Step step in _new is null ? [] : ReleaseOldUnits(_new))
            yield return step;
        yield return new ReloadUnits();
        // The folder itself is still granted.
        yield return new ServiceStep(null, () =>
            HostFiles.Delete(HostFiles.Entries(HostPaths.VersionSockets(_version.Application)))
        );
    }

    // Debian's generator starts a cluster only as a part of this unit.
    private static bool StartsClustersAtBoot() => Systemd.Property("postgresql.service", "UnitFileState") == "enabled";

    private ClusterSuccessor? FindSuccessor(DataMove move)
    {
        if (!_hook.Plan.IsInPlace || !HostFiles.IsFile(_version.Origin?.Config))
            return null;
        var successor = ClusterSuccessor.Observe(_version.Origin, move.Major!, move.Bin, move.Places[0].Mount);
        return successor is not null && _tablespaces.HasAnyInState() ? successor with { Data = null } : successor;
    }

    private RpmSuccessor? FindRpm(DataMove move)
    {
        if (!_hook.Plan.IsInPlace)
            return null;
        var rpm = RpmSuccessor.Observe(_version.Origin, _version.OriginUnit, move.Major!, move.Bin, move.Places[0].Mount);
        return rpm is not null && _tablespaces.HasAnyInState() ? rpm with { Data = null, StaleName = null } : rpm;
    }

    // The daemon gives the old data its path back after the plan.
    private DataFiles FindDataFiles() =>
        DataFiles.Observe(
            Origin,
            $"{Origin.Data}.{_version.OriginVersion}" is var aside && HostFiles.IsFolder(aside) ? aside : null
        );

    // This only shortens the stop. Only an imported application's guests share their sockets with the host.
    private void Checkpoint()
    {
        string socket = $"{HostPaths.VersionSockets(_version.Application)}/{_version.Version}";
        if (_version.Origin is not null)
            ServerFacts.Psql(_hook, _new?.Bin ?? Origin.Bin, socket, _version.Port).With("-c", "CHECKPOINT").TryText();
    }

    // The server would log at each reload that the file is missing.
    private void RemoveLockFile()
    {
        string line = $"\ninclude_if_exists '../{Configuration.LockFile}'\n";
        new EditFile($"{Data}/postgresql.conf", null, text => text.Replace(line, "")).Apply();
        HostFiles.Delete($"{HostPaths.Parent(Data)}/{Configuration.LockFile}");
    }

    // start.conf keeps a stale cluster from starting. A drop-in would outlast pg_dropcluster, and block a new one of that name.
    private IEnumerable<Step> ReleaseOldUnits(NewServer server)
    {
        string? old = _version.Origin?.Cluster?.Replace('/', '-');
        if (_version.OriginUnit is not string unit || unit != $"postgresql@{old}.service" || unit == server.Unit)
            yield break;
        if (server.Cluster is not null)
            yield return new MoveInstances("postgresql", old!, server.Cluster.Replace('/', '-'));
        if (Systemd.Property(unit, "UnitFileState") == "enabled" && !server.ReplacesCluster)
            yield return new EnableUnit(server.Unit!, unit);
        yield return new UnblockUnit(unit)
        {
            IsSafe = () => ServerLock.IsStale(HostPaths.ClusterFolder(Origin.Cluster!)) || !HostFiles.Exists(Origin.Config),
        };
    }

    private IEnumerable<Step> Create(NewServer server)
    {
        if (server.OwnUnit is not null && _version.Log is { IsOfUnit: false } log && log.For(_version, server) != log.File)
            yield return new CreateFileLike(log.For(_version, server), log.File);
        yield return new CreateFolder(server.Folder, "755");
        yield return new ServiceStep(null, () => WriteFiles(server));
        yield return server.OwnUnit is null
            ? new ReloadUnits()
            : new InstallUnit(Systemd.FileOf(server.OwnUnit), () => ExportedFiles.Read(_version, server).Unit());
    }

    private void WriteFiles(NewServer server)
    {
        var files = ExportedFiles.Read(_version, server);
        void Write(string name, string raw, string mode = "644") => HostFiles.Write($"{server.Folder}/{name}", raw, mode);
        HostFiles.Delete(HostFiles.Entries(server.Folder));
        if (server.Cluster is not null)
        {
            Write("start.conf", "disabled\n");
            Write("environment", files.ClusterVariables(), _version.Variables.Count > 0 ? "640" : "644");
        }
        string release = $"{server.Folder}/release";
        Host.Command("cp", "-RP", "--preserve=mode", ".", release).In(_version.Release).Run();
        HostFiles.Delete(ExportedFiles.Sources.Select(name => $"{release}/{name.Split('/')[0]}"));
        Host.Run("sync", "--file-system", release);
        HostFiles.DeleteIfEmpty(release);
        Write("pg_hba.conf", files.Rules(), "640");
        Write("pg_ident.conf", files.Maps(), "640");
        bool wasPrivate = HostFiles.Status(_version.Origin?.Config)?.Permissions.HasFlag(UnixFileMode.OtherRead) == false;
        string settingsMode = wasPrivate ? "600" : "644";
        foreach ((string name, string raw) in files.PrivateSettings())
            Write(name, raw, "600");
        Write("postgresql.conf", files.Settings(), settingsMode);
        if (server.Scope is not null)
        {
            Write("postgresql.base.conf", files.Settings(), settingsMode);
            Write("patroni.yml", files.PatroniSettings(), "600");
        }
        if (HostService.ConfigurationError(server.Bin, "-D", server.Folder) is string error)
            throw new HookException($"The server would not start on the host: {error}");
    }

    private void WaitForLowerLimits()
    {
        if (Origin is not { Patroni: null, Limits: string imported } || !_version.IsStandby())
            return;
        Dictionary<string, string> limits = imported
            .Split('\n')
            .Select(line => line.Split('='))
            .ToDictionary(pair => pair[0], pair => Origin.Setting(pair[0]) ?? pair[1]);
        Tool controlData = Host.Command($"{Origin.Bin}/pg_controldata", Origin.Data);
        var waited = Stopwatch.StartNew();
        while (ExportPlan.CheckLimits(limits, controlData.TryText() ?? "").ToArray() is [_, ..] refusals)
        {
            if (waited.Elapsed.TotalSeconds > 10)
                refusals.Require();
            Thread.Sleep(100);
        }
    }
}
