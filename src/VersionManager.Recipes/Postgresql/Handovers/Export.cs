using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Hands a version to the imported server, or to a new one on the host.</summary>
internal sealed class Export : IExport
{
    private readonly Hook _hook;
    private readonly ExportedVersion _version;
    private readonly NewServer? _new;
    private readonly PatroniUnit _unit;
    private readonly TablespaceExport _tablespaces;

    public Export(Hook hook)
    {
        _hook = hook;
        (_version, _new, _unit) = (ExportedVersion.Observe(hook), NewServer.Parse(hook), new(hook));
        _version.Check().Require();
        _tablespaces = new(_version, hook);
    }

    private Account Account => _version.Account;

    private Origin Origin => _version.Origin ?? throw new HookException("The plan names no server.");

    private ServerLock ServerLock => new(_version.Application, Origin, Account);

    public HostPlan Plan()
    {
        DataMove? move = _version.Imported is null ? DataMove.Observe(_version) : null;
        move?.Check(_version).Require();
        _tablespaces.Check().Require();
        (HostPlan plan, List<Finding> findings) = ExportPlan.Decide(ExportFacts.Observe(_version, move));
        if (_hook["POOLER_PORT"] is string pooler)
            findings.Add(PoolerImport.PoolerEnds.Of(pooler));
        return plan.With([.. findings, .. ExportedLibraries.Check(_hook, _version, move?.Bin ?? Origin.Bin)]);
    }

    public void Prepare()
    {
        if (_version.Origin?.Patroni is { } patroni)
        {
            if (_new is null)
                _unit.StartOnSocket(patroni);
            _unit.KeepLeaderAtStop(Account.User, _new?.Bin ?? Origin.Bin, _new?.Data ?? Origin.Data);
        }
        if (_new is not null)
            Create(_new);
        else if (Origin is { Patroni: null, Limits: string limits } && _version.IsStandby())
            WaitForLowerLimits(limits);
    }

    public void Adopt()
    {
        HostService.RemoveStaleLock(Account, _new?.Data ?? Origin.Data);
        _tablespaces.Adopt(_new);
        if (_new is null)
            ServerLock.Unlock();
        else if (_new.Cluster is not null)
            Account.Write($"{_new.Folder}/start.conf", "auto\n");
    }

    public void Revert()
    {
        _unit.Restore();
        if (_new is null)
            ServerLock.Lock();
        else if (Path.Exists(_new.Marker))
        {
            if (_new.OwnUnit is not null)
                Files.Delete(Systemd.FileOf(_new.OwnUnit));
            Clear(_new);
            HostPaths.Root.Delete(_new.Folder);
            Files.SyncFileSystem("/etc");
        }
        Systemd.Reload();
        _tablespaces.Revert(_new);
    }

    public void Finish()
    {
        _unit.Restore();
        if (_new is not null)
        {
            // pg_dropcluster may delete the stale data now.
            if (_version.Origin?.Cluster is not null)
                ServerLock.Unlock("disabled # Its data is out of date.");
            // Keeps apt from removing the programs as unused.
            if (_new.Cluster is not null)
                Host.Run("/usr/share/postgresql-common/pg_updateaptconfig");
            else if (_new.Unit is not null)
                Systemd.Enable(_new.Unit);
            Files.Delete(_new.Marker);
        }
        Systemd.Reload();
        // The folder itself is still granted.
        HostPaths.Root.Delete(HostPaths.Entries(HostPaths.VersionSockets(_version.Application)));
    }

    // The marker stays, so that a repetition still knows the folder as its own.
    private static void Clear(NewServer server) =>
        Host.Run("find", server.Folder, "-mindepth", "1", "!", "-path", server.Marker, "-delete");

    private void Create(NewServer server)
    {
        var files = ExportedFiles.Read(_version, server);
        void Write(string name, string raw, string mode = "644") => Host.Install($"{server.Folder}/{name}", raw, mode);
        HostPaths.CreateOpen(server.Folder);
        Host.Run("chown", "root:", server.Folder);
        if (!Path.Exists(server.Marker))
            File.Open(server.Marker, FileMode.CreateNew).Dispose();
        Clear(server);
        if (server.Cluster is not null)
        {
            Write("start.conf", "disabled\n");
            Write("environment", $"PGBACKREST_PG1_PATH = '{server.Data}'\n");
        }
        string release = $"{server.Folder}/release";
        Host.Run("cp", "-RP", "--preserve=mode", _version.Release, release);
        HostPaths.Root.Delete(ExportedFiles.Sources.Select(name => $"{release}/{name.Split('/')[0]}"));
        Host.Run("rmdir", "--ignore-fail-on-non-empty", release);
        Write("pg_hba.conf", files.Rules(), "640");
        Write("pg_ident.conf", files.Maps(), "640");
        // It may have the password of a standby's connection.
        string settingsMode = _version.NodeConfiguration is null ? "644" : "640";
        Write("postgresql.conf", files.Settings(), settingsMode);
        if (server.Scope is not null)
        {
            Write("postgresql.base.conf", files.Settings(), settingsMode);
            Write("patroni.yml", files.PatroniSettings(), "600");
        }
        Host.Run("chown", "-Rh", $"{Account.User}:", server.Folder);
        Files.SyncFileSystem(server.Folder);
        if (HostService.ConfigurationError(Account, server.Bin, "-D", server.Folder) is string error)
            throw new HookException($"The server would not start on the host: {error}");
        if (server.OwnUnit is not null)
            Systemd.Install(server.OwnUnit, files.Unit());
        else
            Systemd.Reload();
    }

    private void WaitForLowerLimits(string imported)
    {
        Dictionary<string, string> limits = imported
            .Split('\n')
            .Select(line => line.Split('='))
            .ToDictionary(pair => pair[0], pair => Origin.Setting(Account, pair[0]) ?? pair[1]);
        Tool controlData = Account.Command($"{Origin.Bin}/pg_controldata", Origin.Data);
        var waited = Stopwatch.StartNew();
        while (ExportPlan.CheckLimits(limits, controlData.TryText() ?? "").ToArray() is [_, ..] refusals)
        {
            if (waited.Elapsed.TotalSeconds > 10)
                refusals.Require();
            Thread.Sleep(100);
        }
    }
}
