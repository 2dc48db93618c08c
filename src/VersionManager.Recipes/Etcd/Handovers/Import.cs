using VersionManager.Contracts.Control;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>The phases of an import.</summary>
internal sealed class Import(Hook hook) : IImport
{
    public HostPlan Discover()
    {
        ImportFacts facts = Observe();
        (HostPlan plan, List<Finding> findings) = facts.Decide(hook.Require("VM_APPLICATION"));
        return plan.With(findings).With(new MemberClient(hook, facts.Member).RequireQuorum());
    }

    public void Prepare()
    {
        var origin = Origin.Read(hook);
        var account = Account.Find(origin.Account);
        new MemberClient(hook, account, origin.Options, origin.Client, origin.Peer, process: null).RequireQuorum();
        account.Command("touch", $"{origin.Data}/imported", $"{origin.Data}/initialized").Run();
        account.Command("sync", origin.Data).Run();
    }

    public void Revert()
    {
        var origin = Origin.Read(hook);
        if (Path.Exists($"{origin.Data}/imported"))
            DataDirectory.RemoveRecipeFiles(Account.Find(origin.Account), origin.Data);
    }

    public ImportFacts Observe()
    {
        var member = RunningMember.Observe(FindProcess());
        HostProcess process = member.Process;
        var data = DataDirectory.Observe(process.Id);
        member.DecideOptions().Concat(data.Decide()).Require();
        member.DecideProgram(new MemberClient(hook, member).ReadVersion()).Require();
        return new(
            member,
            data.Folder!,
            DataDisk.Observe(data.Folder!),
            HostService.Observe(hook["VM_UNIT"] ?? process.Unit),
            Listener.HostAddresses(includesIPv6: true),
            member.Config is null ? "" : Programs.ReadHelp(process.Account.Command(process.Program))
        );
    }

    private int FindProcess()
    {
        if (hook["VM_UNIT"] is not string unit)
        {
            string port = hook.Require("VM_PORT");
            return Listener.All().FirstOrDefault(socket => socket.Program == "etcd" && $"{socket.Port}" == port)?.Process
                ?? throw new HookException($"No etcd listens on port {port}.");
        }
        if (!Systemd.IsRunning)
            throw new HookException("The host has no systemd. Name the member with -Port.");
        int id = Systemd.MainProcess(unit);
        string name = Files.ReadOrEmpty($"/proc/{id}/comm").TrimEnd('\n');
        return name == "etcd"
            ? id
            : throw new HookException(name == "" ? $"{unit} is not running." : $"{unit} runs {name}, not etcd.");
    }
}
