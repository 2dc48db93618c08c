using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>The host's unit starts as a replica on the spare port, and takes the real one in the pause.</summary>
/// <param name="hook">The phase.</param>
/// <param name="sparePort">The plan's.</param>
/// <param name="service">The host's.</param>
/// <param name="guest">Reads how to log in to the guest's server.</param>
/// <param name="hasOwnPrograms">Whether that server does not run the host's program.</param>
internal sealed class ReplicatedExport(Hook hook, int sparePort, Service service, Func<HostClient> guest, bool hasOwnPrograms)
    : ReplicatedHandover(hook, Kind)
{
    public const string Kind = "EXPORT";

    private static readonly TimeSpan PortTimeout = TimeSpan.FromSeconds(5);

    private bool HasGuest => Hook["VM_GUEST_PID"] is not (null or "0");

    private Step SparePort =>
        service.Edit(service.Config, null, text => ConfigEdits.WithSparePort(text, sparePort), ConfigEdits.WithoutSparePort);

    /// <summary>They come after all other changes of the configuration.</summary>
    public Step[] Prepare() => [new ServiceStep(null, () => { }, ResumeGuest), SparePort];

    public override void Replicate() => Link(TimeSpan.FromSeconds(30)).Start();

    public override void HandOver()
    {
        SparePort.Undo();
        (_, HostClient next) = Link(TimeSpan.Zero).Promote(Fingerprint, hasOwnPrograms);
        var config = HostConfig.Read(service.Config);
        string addresses = config.Named("bind") is [.., string line] ? string.Join(' ', Words.Split(line)[1..]) : "* -::*";
        // The guest's agent closes its copy of the host's listeners in the background.
        for (var clock = Stopwatch.StartNew(); ; Thread.Sleep(5))
        {
            if (next.Try("CONFIG", "SET", "bind", addresses, "port", $"{config.Port}").Error is not string error)
                return;
            if (clock.Elapsed > PortTimeout)
                throw new HookException($"The host's server cannot listen on port {config.Port}: {error}");
        }
    }

    public override void Retire()
    {
        if (HasGuest)
            ReplicaLink.Retire(InGuest(guest()));
    }

    private void ResumeGuest()
    {
        if (HasGuest)
            ReplicaLink.Resume(InGuest(guest()));
    }

    private ReplicaLink Link(TimeSpan timeout)
    {
        Waiting.Until(() => IsListening(service.Unit, sparePort), timeout, $"{service.Unit} does not listen on port {sparePort}");
        HostClient client = guest();
        return new(InGuest(client), client with { Address = Binding.Loopback, Port = sparePort });
    }
}
