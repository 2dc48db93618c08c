using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Etcd.Instance;

/// <summary>
/// The guest's main process. It replaces etcd's data when a hook asks for that, one request at a time, and exits when etcd does.
/// etcd runs only from a restore or an activation until the version loses its clients, so that no other version takes writes.
/// </summary>
internal sealed class InstanceManager : IDisposable
{
    private readonly BlockingCollection<Action> _work = [];
    private readonly Hook _hook;
    private readonly Options _options;
    private readonly StateFolder _state;
    private readonly Launcher _etcd;
    private readonly string _version;
    private CancellationTokenSource? _leases;
    private volatile bool _isStopping;

    public InstanceManager(Hook hook, string[] arguments)
    {
        var programs = new Programs(_hook = hook);
        Programs.CheckVersion(_version = Programs.ReadVersion(programs.Etcd)).Require();
        _ = programs.Etcdctl;
        _options = Options.OfStart(hook, Programs.ReadHelp(programs.Etcd), arguments);
        StartChecks.DecideOptions(_options, arguments).Concat(StartChecks.DecideClients(_options)).Require();
        _state = new(_options.State);
        _etcd = new(_options, _state, arguments, Wake);
    }

    /// <summary>Returns the exit status. A failure to move data is fatal, and the next start recovers from it.</summary>
    public int Run()
    {
        Prepare();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        new SnapshotSocket(_state).Listen(_work.Add);
        _state.Control.Listen((id, words) => _work.Add(() => _state.Control.Reply(id, Handle(words))));
        if (_options.IsShadow)
            _etcd.Start();
        while (!_isStopping)
        {
            if (_etcd.ExitStatus is int status)
                return status;
            _ = Attempt.Failure(_state.RecordMember);
            _etcd.HoldPorts();
            _work.Take()();
        }
        _etcd.Stop(Launcher.Terminate);
        return 0;
    }

    public void Dispose()
    {
        ReleaseLeases();
        _etcd.Stop();
    }

    private void Wake() => _work.Add(() => { });

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = _isStopping = true;
        Wake();
    }

    private void Prepare()
    {
        StartChecks.RequireDataInState(_hook, _state);
        StartChecks.DecideLayout(_state.Has("member"), _state.HasNestedMember, _state.Root).Require();
        _state.ArrangeLayout(StartChecks.MayUseStateFolder(_version, _hook.Require("VM_STATE")));
        _state.Recover();
        StartChecks.RequireNoIgnoredData(_hook, _state);
        _state.RemoveLeftovers();
        _state.Control.Clear("*");
        if (Attempt.Failure(Describe) is string cause)
            _hook.Print($"Cannot record the settings, so cutovers to this version need a restart. {cause}");
        if (!_options.IsShadow && _state.Read("join") == "" && _state.Logs is [])
            _etcd.Bootstrap();
    }

    // For the check hook, since a target's etcd does not run.
    private void Describe()
    {
        Files.Replace(_state["control/settings"], RawText.From($"{_options.Settings}"), isDurable: false);
        (string quota, string? token) = (_options["quota-backend-bytes"] ?? "0", _options["auth-token"]?.Split(',')[0]);
        File.WriteAllText(_state["control/server"], $"{_version} {_options.ClientPort}/{_options.PeerPort} {quota} {token}\n");
    }

    // Returns the cause of a refusal.
    private string? Handle(string[] request)
    {
        switch (request)
        {
            case ["restore" or "load", ..] when _state.IsActive:
                return $"version {_hook["VM_VERSION"]} is active and must not be overwritten.";
            case ["restore", string limit, string id, string cluster, .. string[] login]
                when int.TryParse(limit, out int seconds):
                return Install(
                    () => new Restore(_options.WithCredentials(login), _state, id, seconds).FromSource(cluster),
                    seconds
                );
            case ["load", string limit, string id, string size, string members, .. string[] contents]
                when int.TryParse(limit, out int seconds) && long.TryParse(size, out long length):
                var restore = new Restore(_options, _state, id, seconds);
                return Install(() => restore.FromHook(length, members, string.Join(' ', contents)), seconds);
            case ["install"] when _options.IsShadow:
                _etcd.RestartAround(_state.InstallIncoming);
                break;
            case ["elect"]:
                return Attempt.Failure(() => Election.Start(_options, _version));
            case ["revert", string id]:
                if (!_state.IsActive)
                    _etcd.Stop();
                _state.Revert(id);
                break;
            case ["stop"] when _state.IsActive:
                return $"Version {_hook["VM_VERSION"]} has not been deactivated.";
            case ["stop"]:
                _etcd.Stop();
                break;
            case ["join", .. string[] members]:
                _etcd.RestartAround(() => _state.SetAside(string.Join(' ', members)));
                break;
            case ["activate"]:
                _state.Commit();
                _etcd.Start();
                break;
            case ["clean"]:
                _state.RemoveLeftovers();
                break;
            case ["hold-leases", .. string[] login]:
                HoldLeases(_options.WithCredentials(login));
                break;
            case ["release-leases"]:
                ReleaseLeases();
                break;
            default:
                return $"Version {_hook["VM_VERSION"]} has an older recipe without this command.";
        }
        return null;
    }

    private string? Install(Action restore, int seconds)
    {
        _state.Control.Clear("reply-*");
        if (Attempt.Failure(restore) is string cause)
        {
            _state.RemoveLeftovers();
            return cause;
        }
        _etcd.RestartAround(_state.InstallIncoming);
        return Attempt.Failure(() => _etcd.WaitForStart(seconds));
    }

    private void HoldLeases(Options options)
    {
        ReleaseLeases();
        _leases = new();
        Leases.Hold(options, Options.Loopback, _leases.Token);
        // The source of a shadow keeps its clients, and their leases must expire as usual.
        if (!options.IsShadow)
            Leases.Hold(options, options.OtherGuest, _leases.Token);
    }

    private void ReleaseLeases()
    {
        _leases?.Cancel();
        _leases?.Dispose();
        _leases = null;
    }
}
