using System.Globalization;
using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Links;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Tools;
using VersionManager.Kernel.Users;
using VersionManager.Storage;

namespace VersionManager.Guests.Drivers.Namespace;

/// <summary>Guests in Linux namespaces, run by <c>runc</c>.</summary>
internal sealed class NamespaceDriver(GuestOptions options, ToolRunner tools, TimeProvider time) : IGuestDriver
{
    private string RuncState => StateOf(options.RunFolder);

    public Isolation Isolation => Isolation.Namespace;

    public IReadOnlyList<string> Tools { get; } = ["runc", "ip", "nft"];

    public string? Obstacle => null;

    public async Task<NodeProcess> BootAsync(Guest guest, HostUser user, CancellationToken cancellation)
    {
        string name = options.NameOf(guest.Slot),
            bundle = guest.Folders.Bundle;
        string plan = Path.Combine(bundle, "plan.json"),
            pidFile = Path.Combine(bundle, "pid"),
            runcLog = Path.Combine(bundle, "runc.log");
        var launch = new LaunchPlan
        {
            MountPoint = guest.Folders.MountPoint,
            Scratch = options.Scratch,
            ReadOnlyRoot = guest.Spec.Manifest.ReadOnlyRoot,
            Root = ReleaseRoot.FolderOf(guest.Spec),
            Usr = ReleaseRoot.UsrOf(guest.Spec),
            SharesEtc = GuestLayout.SharesEtc(guest, user),
            Hidden = guest.Spec.Manifest.Root is null ? GuestLayout.Hidden(guest) : [],
            Reserved = guest.Spec.Manifest.Root is null ? GuestLayout.Reserved(guest) : null,
            Views = GuestFolders.ViewsIn(guest.Folders.Options.RunFolder),
            Binds = GuestLayout.Binds(guest, user),
            UserOf = guest.Spec.Manifest.HasOwnUser() ? guest.Spec.Manifest.Application : null,
            Identity = [user.Id, user.Group, .. user.Groups],
            Log = guest.Folders.Log,
            Shadow = guest.Spec.Shadow,
            UsesHostListeners = guest.Spec.UsesHostListeners,
            Confinement = guest.Spec.Confinement,
            Program = ToolRunner.Find("runc"),
            Arguments =
            [
                "runc",
                "--root",
                RuncState,
                "--log",
                runcLog,
                "run",
                "--detach",
                "--bundle",
                bundle,
                "--pid-file",
                pidFile,
                name,
            ],
            Environment = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
            ForgetFlowsOf =
            [
                .. new[] { guest.PrivateAddress, guest.Link.Ip6PrivateAddress }.OfType<IPAddress>().Select(own => own.ToString()),
            ],
        };
        OciConfig config = OciConfigBuilder.Build(
            guest,
            launch,
            Environment.MachineName,
            name,
            ControlGroup.Of(options, guest.Slot)
        );
        AtomicFile.Write(
            Path.Combine(bundle, "config.json"),
            JsonSerializer.SerializeToUtf8Bytes(config, OciJson.Default.OciConfig)
        );
        AtomicFile.Write(plan, JsonSerializer.SerializeToUtf8Bytes(launch, LaunchJson.Default.LaunchPlan));
        await guest.Link.CreateVethAsync(tools, cancellation);
        // runc gives up where another guest's end removes the node's own group at that moment.
        ControlGroup.Make(ControlGroup.Of(options, guest.Slot));
        ToolResult result = await tools.RunAsync(
            options.DaemonPath,
            ["launch", plan],
            timeout: options.BootTimeout,
            cancellation: cancellation
        );
        if (!result.Succeeded)
            throw new GuestException(ProblemCode.GuestFailed, "runc did not start the guest: " + Why(result, runcLog));
        if (guest.Spec.Shadow is not null)
            ControlGroup.SetWeight(ControlGroup.Of(options, guest.Slot), ShadowSpec.WeightPercent);
        int pid = int.Parse(await File.ReadAllTextAsync(pidFile, cancellation), CultureInfo.InvariantCulture);
        return NodeProcess.Find(pid)
            ?? throw new GuestException(
                ProblemCode.GuestFailed,
                $"The guest exited as soon as it was started. {guest.LastOutput()}".TrimEnd()
            );
    }

    public async Task CleanAsync(GuestFolders guest, CancellationToken cancellation)
    {
        string name = options.NameOf(guest.Slot);
        string state = Path.Combine(RuncState, name);
        if (Directory.Exists(state))
        {
            await tools.RunAsync("runc", ["--root", RuncState, "delete", "--force", name], cancellation: cancellation);
            // Where runc was killed half-way, it does not know the folder that it left.
            if (Directory.Exists(state))
                Directory.Delete(state, recursive: true);
        }
        await ControlGroup.RemoveAsync(ControlGroup.Of(options, guest.Slot), time, cancellation);
        await GuestLink.RemoveAsync(tools, guest.Slot, name, cancellation);
        guest.DeleteBundle();
    }

    /// <inheritdoc cref="GuestManager.FindNodeId"/>
    public static string? FindNodeId(string runFolder) =>
        Directory.Exists(StateOf(runFolder))
            ? Directory
                .EnumerateDirectories(StateOf(runFolder), GuestOptions.NamePrefix + "*-*")
                .Select(path => Path.GetFileName(path)[GuestOptions.NamePrefix.Length..].Split('-')[0])
                .FirstOrDefault()
            : null;

    private static string StateOf(string runFolder) => Path.Combine(runFolder, "runc");

    private static string Why(ToolResult result, string runcLog)
    {
        string said = result.Error.Trim();
        if (said.Length == 0 && File.Exists(runcLog))
            said = File.ReadLines(runcLog).LastOrDefault() ?? "";
        // Above 128, a signal ended it: 137 is a kill, as for want of memory.
        return said.Length == 0 ? $"it exited with status {result.ExitCode}, and did not say why." : said;
    }
}
