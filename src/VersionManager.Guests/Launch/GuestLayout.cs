using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Users;

namespace VersionManager.Guests.Launch;

/// <summary>The paths of what a guest has beside its host's root.</summary>
internal static class GuestLayout
{
    /// <summary>A folder that every guest has, for the agent and what the daemon shows to the guest.</summary>
    public const string Folder = "/run/vm";

    /// <summary>The agent.</summary>
    public const string Agent = Folder + "/vmproxy";

    /// <summary>Folder <c>i</c> in it is the predecessor's state folder number <c>i</c>, read-only.</summary>
    public const string Predecessor = Folder + "/predecessor";

    /// <summary>Folder <c>VERSION/state/i</c> in it is state folder number <c>i</c> of any version of the application,
    /// read-only.</summary>
    public const string Versions = Folder + "/versions";

    /// <summary>Folder <c>VERSION/i</c> in it replaces that in <see cref="Versions"/> for a version with state outside the data
    /// folder. The links there would lead to the guest's own files.</summary>
    public const string Placed = Folder + "/placed";

    /// <summary>The folder of the file that says which servers resolve names, where that is in the node's <c>/run</c>.</summary>
    public const string Resolver = Folder + "/resolver";

    /// <summary>See <see cref="PoolerFolder"/>.</summary>
    public const string Pooler = Folder + "/pooler";

    /// <summary>The guest's own layers over its root, read-only and for the daemon alone.</summary>
    public const string Layers = Folder + "/private/layers";

    /// <summary>What the guest sees besides its root.</summary>
    public static IReadOnlyList<LaunchBind> Binds(Guest guest, HostUser user)
    {
        GuestOptions options = guest.Folders.Options;
        ReleaseManifest manifest = guest.Spec.Manifest;
        bool isVersion = guest.Spec is { Shadow: null, IsOneOff: false } && !PoolerName.IsPooler(guest.Application);
        List<LaunchBind> binds =
        [
            new(AgentFile.PathOf(options), Agent, ReadOnly: true),
            // The usual path, where a start script looks for `vmproxy register`.
            new(AgentFile.PathOf(options), WellKnown.DaemonPath, ReadOnly: true),
            .. AgentProgram.Needs(manifest),
            // With the slash, a daemon that has lost its records does not adopt another kind of guest as the real version.
            new(guest.Spec.ReleaseTree + (isVersion ? "" : "/"), manifest.Path, ReadOnly: true)
            {
                AsOwner = guest.Spec.HasPrivateFiles,
            },
            .. PoolerFolder.Binds(guest),
        ];
        uint ownId = ApplicationUser.Of(manifest.Application).Id;
        // The folder of all versions: so a migration can also read a version that came to the node after this guest.
        if (isVersion)
        {
            binds.Add(new LaunchBind(GuestFolders.Versions(options, manifest.Application), Versions, ReadOnly: true));
            binds.AddRange(
                from other in VersionStorage.FindAll(Path.Combine(options.DataFolder, "guests"))
                where other.Key.Application == guest.Application && other.Key.Version != guest.Version
                // A switch may rename the other version's folder while this guest runs.
                where manifest.Strategy == ReleaseStrategy.Cutover || other.Storage.Folders.Any(state => state.IsLinked)
                from bind in HostFolders.Views(options, other.Key, $"{Placed}/{other.Key.Version}")
                select ForUser(bind)
            );
            binds.AddRange(
                from other in VersionStorage.FindAll(Path.Combine(options.DataFolder, "guests"))
                where other.Key.Application == guest.Application && other.Storage.Folders.All(state => !state.IsLinked)
                from bind in HostFolders.Views(options, other.Key, $"{Versions}/{other.Key.Version}/state").Select(ForUser)
                where bind.AsOwner
                select bind
            );
        }
        binds.AddRange(HostFolders.Binds(guest).Select(ForUser));
        if (guest.Spec.Predecessor is { } predecessor)
            binds.AddRange(
                HostFolders.Views(options, new(predecessor.Application, predecessor.Version), Predecessor).Select(ForUser)
            );
        return binds;

        // Between two users that releases name, access stays as the files' modes say.
        LaunchBind ForUser(LaunchBind bind) =>
            bind with
            {
                AsOwner =
                    FileStatus.Read(bind.Source, followsLink: true)?.User is { } owner
                    && owner != user.Id
                    && (owner == ownId || user.Id == ownId),
            };
    }

    /// <summary>The node's folders that a guest finds empty.</summary>
    public static IReadOnlyList<string> Hidden(Guest guest) =>
        [
            .. new[] { guest.Folders.Options.DataFolder, WellKnown.DataFolder, "/etc/vmproxy", guest.Folders.Options.RunFolder }
                .Concat(guest.Folders.Options.Hidden)
                .Concat(HostFolders.Hidden(guest.Folders.Options))
                .Concat(ForeignFolders.Granted(guest.Folders.Options.Grants?.All ?? [], guest.Spec.Manifest.Application))
                .Concat(HostSecrets.KeyFoldersBeside(guest.Spec.Manifest.User))
                .Concat(UnitPaths.Hidden(guest))
                .Select(Path.GetFullPath)
                .Distinct(),
        ];

    /// <summary>Whether the guest gets the node's own <c>/etc</c>, so that a reload finds current certificates and users. Other
    /// applications than the recipes' may write there, and no mount point can be created in it.</summary>
    public static bool SharesEtc(Guest guest, HostUser user) =>
        guest.Spec.Manifest.Root is null
        && !guest.Spec.Manifest.HasOwnUser()
        && File.Exists(Path.Combine(guest.Spec.ReleaseTree, HiddenData.RecipeMarker))
        && HostSecrets.AreClosedTo(user, "/")
        && Binds(guest, user).All(bind => !ReleaseRules.Covers("/etc", bind.Target) || Path.Exists(bind.Target));

    /// <inheritdoc cref="LaunchPlan.Reserved"/>
    public static IReadOnlyList<string> Reserved(Guest guest) =>
        [.. HostFolders.Renamable(guest.Folders.Options).Union(guest.Spec.Manifest.State)];

    /// <summary>The environment of the application and its hooks.</summary>
    public static IReadOnlyDictionary<string, string> Environment(Guest guest)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            ["VM_APPLICATION"] = guest.Spec.Manifest.Application,
            ["VM_VERSION"] = guest.Version.ToString(),
            ["VM_ADDRESS"] = guest.Link.Network.Address.ToString(),
            ["VM_PATH"] = guest.Spec.Manifest.Path,
            ["VM_STATE"] = string.Join(':', guest.Spec.Manifest.State),
            ["VM_PORTS"] = string.Join(' ', guest.Spec.Manifest.Ports),
            ["VM_HEALTH_HOOK"] = string.Join(' ', guest.Spec.Manifest.Hooks.Health ?? []),
            ["VM_ACTIVATE_HOOK"] = string.Join(' ', guest.Spec.Manifest.Hooks.Activate ?? []),
        };
        if (guest.Spec.Manifest.LoopbackClients)
            environment["VM_LOOPBACK_CLIENTS"] = "1";
        if (guest.Link.Network.Advertised is { } advertised)
            environment["VM_ADVERTISED_ADDRESS"] = advertised.ToString();
        if (guest.Link is { Ip6PrivateAddress: not null, Network.Ip6: { } ip6 })
            environment["VM_ADDRESS6"] = ip6.Address.ToString();
        if (guest.Spec.Predecessor is { } predecessor)
        {
            foreach ((string name, string value) in OfPredecessor(guest, predecessor.Version))
                environment[name] = value;
        }
        foreach ((string name, string value) in guest.Spec.Manifest.Environment)
            environment[name] = value;
        if (guest.Spec.Shadow is not null)
            environment["VM_SHADOW"] = "1";
        return environment;
    }

    /// <summary>The variables that say where a guest finds the older version <paramref name="from"/>.</summary>
    public static IReadOnlyDictionary<string, string> OfPredecessor(Guest guest, Version from) =>
        new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["VM_PREDECESSOR_VERSION"] = from.ToString(),
            ["VM_PREDECESSOR_ADDRESS"] = WellKnown.PredecessorAddress,
            ["VM_PREDECESSOR_STATE"] = StateOf(guest, from),
        };

    private static string StateOf(Guest guest, Version other) =>
        guest.Spec.Predecessor?.Version == other ? Predecessor
        : GuestFolders.StorageOf(guest.Folders.Options, guest.Application, other).Folders.Any(state => state.IsLinked)
            ? $"{Placed}/{other}"
        : $"{Versions}/{other}/state";
}
