using VersionManager.Contracts.Control;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>The phases of an export: to the imported service, or to a new one with the options of the running guest.</summary>
internal sealed class Export(Hook hook) : IExport
{
    private readonly Origin? _origin = Origin.Find(hook);
    private readonly string? _originUnit = hook["VM_ORIGIN_UNIT"];
    private readonly string _state = hook.Require("VM_HOST_STATE").Split(':')[0];
    private readonly NewService _new = new(hook.Require("VM_APPLICATION"), hook.Require("VM_VERSION"));

    private bool IsOrigin => _origin is not null && _new.Version == hook["VM_ORIGIN_VERSION"];

    private bool IsImported => Path.Exists($"{_state}/imported");

    public HostPlan Plan()
    {
        (RunningMember member, MemberClient client) = ObserveGuest();
        Finding[] quorum = client.RequireQuorum();
        var service = HostService.Observe(
            IsOrigin ? _originUnit
            : Systemd.IsRunning ? _new.Unit
            : null
        );
        var facts = new ExportFacts(member, service, _origin, _originUnit, IsImported, [.. _new.Paths.Where(Path.Exists)]);
        (HostPlan plan, List<Finding> findings) = IsOrigin
            ? facts.DecideReturn(_state)
            : facts.DecideNew(_new, ExportFolder.Observe(_state, _new.Name, member.Process.Account));
        return plan.With([.. quorum, .. findings]);
    }

    public void Prepare()
    {
        (RunningMember member, MemberClient client) = ObserveGuest();
        client.RequireQuorum();
        // Members on hosts cannot connect to a leader whose ports are held, so their writes would fail until it had stopped.
        if (Attempt.Failure(client.MoveLeader) is string cause)
            hook.Print($"The leadership was not moved. {cause}");
        if (IsOrigin || !Systemd.IsRunning)
            return;
        Files.Replace(_new.Marker, "");
        Host.Install(_new.OptionsFile, RawText.From(NewService.Format(NewService.OptionsOf(member, _state, IsImported))), "600");
        Systemd.Install(_new.Unit, _new.Describe(member, _state));
    }

    public void Revert()
    {
        if (!File.Exists(_new.Marker))
            return;
        Array.ForEach(_new.Paths, Files.Delete);
        Systemd.Reload();
    }

    public void Finish()
    {
        if (File.Exists(_new.Marker))
        {
            Systemd.Enable(_new.Unit, _originUnit);
            File.Delete(_new.Marker);
            Files.SyncFileSystem("/etc");
        }
        DataDirectory.RemoveRecipeFiles(Account.Find(hook["VM_USER"] ?? "root"), _state);
    }

    private (RunningMember, MemberClient) ObserveGuest()
    {
        // The last phase needs this user.
        Account.Find(hook["VM_USER"] ?? "root");
        string inside = hook.Require("VM_STATE").Split(':')[0];
        bool IsServer(int id) =>
            Host.IsSameFile($"/proc/{id}/root{inside}", _state)
            && Files.ReadOrEmpty($"/proc/{id}/cmdline").Split('\0').Contains("--data-dir");

        int process = HostProcess.Named("etcd").LastOrDefault(IsServer);
        if (process == 0)
            throw new HookException($"etcd does not run in the guest of {_new.Application} {_new.Version}. See Get-AppTraffic.");
        var member = RunningMember.Observe(process);
        member.DecideOptions().Require();
        var client = new MemberClient(hook, member);
        member.DecideProgram(client.ReadVersion()).Require();
        return (member, client);
    }
}
