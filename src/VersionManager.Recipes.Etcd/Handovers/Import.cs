using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>The phases of an import.</summary>
internal sealed class Import(Hook hook) : IImport
{
    public (string Account, string[] Data) Origin => (Stored.Account, [Stored.Data]);

    private Origin Stored => field ??= Handovers.Origin.Read(hook);

    public HostPlan Discover(ServerSearch search)
    {
        ImportFacts facts = Observe(Require(search));
        (HostPlan plan, List<Finding> findings) = facts.Decide(hook.Require("VM_APPLICATION"));
        foreach (string file in facts.Member.Options.TlsFileNames.Select(name => facts.Member.Options[name]).Distinct())
            plan = CertificateFile.Observe(file).AddTo(plan);
        return plan.With(findings).With(new MemberClient(hook, facts.Member).RequireQuorum());
    }

    public IEnumerable<Step> Prepare() =>
        [
            new ServiceStep(null, () => new MemberClient(hook, Stored.Options, Stored.Client, Stored.Peer, null).RequireQuorum()),
            new ServiceStep(
                $"The recipe adds a few files to {Stored.Data}.",
                () => Array.ForEach(["imported", "initialized"], name => HostFiles.Write($"{Stored.Data}/{name}", "")),
                () =>
                {
                    if (HostFiles.Exists($"{Stored.Data}/imported"))
                        DataDirectory.RemoveRecipeFiles(Stored.Data);
                }
            ),
        ];

    private static HostProcess Require(ServerSearch search) =>
        search switch
        {
            { Process: { Name: "etcd" } process } => process,
            { Unit: null } => throw new HookException($"No etcd listens on port {search.Port}."),
            { HasSystemd: false } => throw new HookException("The host has no systemd. Name the member with -Port."),
            { Process: null } => throw new HookException($"{search.Unit} is not running."),
            _ => throw new HookException($"{search.Unit} runs {search.Process.Name}, not etcd."),
        };

    private ImportFacts Observe(HostProcess process)
    {
        var member = RunningMember.Observe(process);
        var data = DataDirectory.Observe(process);
        member.DecideOptions().Concat(data.Decide()).Require();
        member.DecideProgram(new MemberClient(hook, member).ReadVersion()).Require();
        return new(
            member,
            data.Folder!,
            DataDisk.Observe(data.Folder!),
            HostService.Observe(process.Unit),
            Listener.HostAddresses(includesIPv6: true),
            member.Config is null ? "" : Programs.ReadHelp(Host.Command(process.Program)),
            HostRules.ForwardsClients(hook),
            HasPackage: HostFiles.IsFile("/var/lib/dpkg/info/etcd-server.postrm")
        );
    }
}
