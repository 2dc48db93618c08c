using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Users;

namespace VersionManager.Guests.Launch;

/// <summary>
/// Puts a guest's root together: the host's root, or the release's, with a layer of the guest's own over it (gone with the
/// guest), folders of the node's services hidden, and the release, its state and the agent bound where the guest finds them.
/// </summary>
/// <remarks>
/// Everything is mounted in the launcher's own mount namespace. So nothing of it shows on the node, and all of it ends with the
/// guest, also when the daemon, the launcher or the guest is killed at any moment.
/// </remarks>
internal sealed class GuestRoot
{
    private const UnixFileMode Readable = (UnixFileMode)0b111_101_101,
        Private = (UnixFileMode)0b111_000_000,
        Temporary = (UnixFileMode)0b1_111_111_111;

    private readonly string _layers;

    // The visible mounts whose changes are lost with the guest, apart from its temporary folders.
    private readonly List<string> _volatile = [];
    private readonly List<(string Target, LaunchBind Bind)> _binds = [];
    private readonly IReadOnlyList<uint> _identity;
    private int _overlays;

    private GuestRoot(string mountPoint, IReadOnlyList<uint> identity)
    {
        _identity = identity;
        _layers = Path.Combine(mountPoint, "layers");
        Location = Path.Combine(mountPoint, "root");
    }

    private string Location { get; }

    /// <summary>Mounts the root that <paramref name="plan"/> describes and says where it is.</summary>
    public static string Mount(LaunchPlan plan)
    {
        // The daemon's umask must not close mount points to the guest's user.
        ProcessCalls.ResetUmask();
        // Read before anything is mounted here, so that these are the node's.
        IReadOnlyList<HostMount> hostMounts = plan.Root is null ? HostMount.ReadAll() : [];
        // An overlay's upper layer must not lie in its lower layer, which is the node's whole root: so it lies in memory.
        ProcessCalls.Mount("tmpfs", plan.MountPoint, "tmpfs", MountFlags.None, "mode=755,size=" + plan.Scratch);
        var root = new GuestRoot(plan.MountPoint, plan.Identity);
        Directory.CreateDirectory(root._layers);
        Directory.CreateDirectory(root.Location);
        root.Overlay(plan.Root ?? "/", root.Location);
        root._volatile.Add(root.Location);
        if (plan.SharesEtc)
            root.BindOver("/etc", RootedPath.Resolve(root.Location, "/etc"), readOnly: true);
        string[] replaced = ["/run", "/tmp", "/proc", "/sys", "/dev", .. plan.Hidden];
        foreach (HostMount mount in hostMounts)
        {
            if (!replaced.Any(folder => IsIn(mount.Path, folder)) && !IsIn(plan.MountPoint, mount.Path))
                root.Submount(mount.Path, isShared: plan.SharesEtc && IsIn(mount.Path, "/etc"));
        }
        if (plan.Usr is not null)
            root.ReplacePrograms(plan.Usr);
        if (plan.Root is null)
        {
            if (!plan.SharesEtc)
                HostSecrets.RemoveFrom(root.Location);
            // Servers keep their pid files and sockets there.
            root.Own("/run", plan.UserOf is null ? Readable : Temporary);
            root.Own("/tmp", Temporary);
        }
        else
        {
            root.PrepareImage(plan.ReadOnlyRoot);
        }
        foreach (string reserved in plan.Reserved ?? [])
            root.Reserve(reserved, plan);
        foreach (string hidden in plan.Hidden)
            root.Hide(hidden);
        if (plan.UserOf is not null)
            RootAccounts.Add(root.Location, plan.UserOf);
        foreach (LaunchBind bind in plan.Binds)
            root.Bind(bind);
        root.ExposeLayers();
        // By these two files an application finds other hosts. The node's root has them already, unless the second is in /run.
        if (plan.Root is not null)
            root.Share("/etc/hosts");
        if (ResolverFile.Find("/") is { } servers && IsIn(servers, "/run"))
            root.ShareResolver(servers, plan.SharesEtc);
        else if (plan.Root is not null)
            root.Share(ResolverFile.Usual);
        foreach (string mount in plan.ReadOnlyRoot ? root._volatile : [])
            ProcessCalls.Mount(null, mount, null, MountFlags.Bind | MountFlags.Remount | MountFlags.ReadOnly, null);
        return root.Location;
    }

    /// <summary>The few devices that User-mode Linux itself needs, and no other of the node.</summary>
    public static void MountDevices(string root, uint user)
    {
        MountPlainDevices(root);
        string devices = Path.Combine(root, "dev");
        Directory.CreateDirectory(Path.Combine(devices, "net"));
        ProcessCalls.MakeDevice(Path.Combine(devices, "net", "tun"), 10, 200);
        string control = Path.Combine(root, UmlControlFolder[1..]);
        Directory.CreateDirectory(control);
        ProcessCalls.ChangeOwner(control, user, user);
    }

    /// <summary>The devices that any program may use, and memory to share.</summary>
    public static void MountPlainDevices(string root)
    {
        string devices = Path.Combine(root, "dev");
        ProcessCalls.Mount("tmpfs", devices, "tmpfs", MountFlags.NoSetUser, "mode=755");
        ProcessCalls.MakeDevice(Path.Combine(devices, "null"), 1, 3);
        ProcessCalls.MakeDevice(Path.Combine(devices, "zero"), 1, 5);
        ProcessCalls.MakeDevice(Path.Combine(devices, "random"), 1, 8);
        ProcessCalls.MakeDevice(Path.Combine(devices, "urandom"), 1, 9);
        string shared = Path.Combine(devices, "shm");
        Directory.CreateDirectory(shared);
        ProcessCalls.Mount("tmpfs", shared, "tmpfs", MountFlags.NoSetUser | MountFlags.NoDevices, "mode=1777");
    }

    /// <summary>The processes of the launcher's own namespace.</summary>
    public static void MountProcesses(string root) =>
        ProcessCalls.Mount(
            "proc",
            Path.Combine(root, "proc"),
            "proc",
            MountFlags.NoSetUser | MountFlags.NoDevices | MountFlags.NoExecute,
            null
        );

    /// <summary>Where User-mode Linux keeps its control socket, in the guest's root as the node sees it.</summary>
    public const string UmlControlFolder = "/run/uml";

    // Links in /usr lead through /etc/alternatives. /usr/local belongs to no distribution, and stays the node's.
    private void ReplacePrograms(string archive)
    {
        if (new FileInfo("/lib").LinkTarget is null)
            throw new IOException("A release with 'usr' needs a node on which /lib is a link to /usr/lib.");
        // The archive's links must not select folders of the node.
        if (!Directory.Exists(RootedPath.Resolve(archive, "/usr/lib")))
            throw new IOException("The archive in the release's 'usr' has no folder usr/lib.");
        string local = Directory.CreateDirectory(Path.Combine(_layers, "local")).FullName;
        ProcessCalls.Mount(RootedPath.Resolve(Location, "/usr/local"), local, null, MountFlags.Bind | MountFlags.Recursive, null);
        List<string> kept = _volatile.FindAll(mount => IsIn(mount, Location + "/usr/local"));
        foreach (string path in (string[])["/usr", "/etc/alternatives"])
        {
            (string source, string target) = (RootedPath.Resolve(archive, path), RootedPath.Resolve(Location, path));
            if (!Directory.Exists(source))
                continue;
            Overlay(source, Directory.CreateDirectory(target).FullName);
            _volatile.RemoveAll(mount => IsIn(mount, target));
            _volatile.Add(target);
        }
        string own = Directory.CreateDirectory(MountTarget("/usr/local")).FullName;
        ProcessCalls.Mount(local, own, null, MountFlags.Bind | MountFlags.Recursive, null);
        _volatile.AddRange([own, .. kept]);
    }

    // The image keeps its /run and /tmp. What it has in place of a system folder is removed, so that runc follows no link there.
    private void PrepareImage(bool isReadOnly)
    {
        string run = RootedPath.Resolve(Location, "/run");
        foreach (string folder in new[] { Location + "/dev", Location + "/proc", Location + "/sys", run, run + "/vm" })
        {
            if (File.Exists(folder) || new FileInfo(folder).LinkTarget is not null)
                File.Delete(folder);
            Directory.CreateDirectory(folder);
        }
        string temporary = RootedPath.Resolve(Location, "/tmp");
        Directory.CreateDirectory(temporary).UnixFileMode = Temporary;
        // As mounts of their own, they stay writable.
        foreach (string folder in isReadOnly ? new[] { temporary, run } : [])
            BindOver(folder, folder, readOnly: false);
        Own(GuestLayout.Folder, Readable);
    }

    // Other versions' state is mounted in the agent's folder. Their guests could swap in a link while the launcher works there.
    private string MountTarget(string path)
    {
        string target = RootedPath.Resolve(Location, path);
        return IsIn(path, GuestLayout.Folder) || !IsIn(target, RootedPath.Resolve(Location, GuestLayout.Folder))
            ? target
            : throw new IOException($"{path} is a link into {GuestLayout.Folder}, which is reserved. Remove the link.");
    }

    // The daemon has no other way to them: the launcher's mount namespace ends with the launcher.
    private void ExposeLayers()
    {
        Directory.CreateDirectory(MountTarget(Path.GetDirectoryName(GuestLayout.Layers)!)).UnixFileMode = Private;
        Bind(new LaunchBind(_layers, GuestLayout.Layers, ReadOnly: true));
    }

    private bool TryOverlay(string lower, string target) =>
        ProcessCalls.TryMount("overlay", target, "overlay", MountFlags.None, NewOverlayOptions(lower, target));

    private void Overlay(string lower, string target) =>
        ProcessCalls.Mount("overlay", target, "overlay", MountFlags.None, NewOverlayOptions(lower, target));

    private void Submount(string path, bool isShared)
    {
        string target = RootedPath.Resolve(Location, path);
        if (File.Exists(path))
        {
            if (File.Exists(target))
                BindOver(path, target, readOnly: true);
            return;
        }
        if (!Directory.Exists(path) || !Directory.Exists(target))
            return;
        // Some file systems cannot be the lower layer of an overlay: the guest sees those read-only.
        if (!isShared && TryOverlay(path, target))
            _volatile.Add(target);
        else
            BindOver(path, target, readOnly: true);
    }

    private string NewOverlayOptions(string lower, string target)
    {
        string layer = Path.Combine(_layers, (_overlays++).ToString(System.Globalization.CultureInfo.InvariantCulture));
        string upper = Path.Combine(layer, "upper"),
            work = Path.Combine(layer, "work");
        Directory.CreateDirectory(upper);
        Directory.CreateDirectory(work);
        if (IsIn(target, Location))
            File.CreateSymbolicLink(
                Path.Combine(layer, VolatileFiles.MountLink),
                Path.Join("/", target[Location.Length..].TrimStart('/'))
            );
        return $"lowerdir={Escape(lower)},upperdir={Escape(upper)},workdir={Escape(work)}";

        static string Escape(string path) => string.Concat(path.Select(c => c is '\\' or ',' or ':' ? $"\\{c}" : $"{c}"));
    }

    // An empty folder beside the overlays' layers, so that one limit counts for all that the guest writes.
    private void Own(string path, UnixFileMode mode)
    {
        string target = RootedPath.Resolve(Location, path),
            folder = _layers + path;
        Directory.CreateDirectory(target);
        Directory.CreateDirectory(folder);
        File.SetUnixFileMode(folder, mode);
        BindOver(folder, target, readOnly: false);
    }

    // The overlay would show whatever the node later has at that path. A mount point stays as it is.
    private void Reserve(string path, LaunchPlan plan)
    {
        string parent = RootedPath.Resolve(Location, Path.GetDirectoryName(path) ?? "/"),
            entry = Path.Combine(parent, Path.GetFileName(path));
        string? link = new FileInfo(entry).LinkTarget;
        bool isOurs = link is not null && (IsIn(link, plan.Views!) || plan.Reserved!.Any(data => link == data + "/."));
        if (link is null ? !plan.Hidden.Contains(path) || !Directory.Exists(parent) : !isOurs)
            return;
        try
        {
            if (link is not null)
                File.Delete(entry);
            Directory.CreateDirectory(entry);
        }
        catch (IOException) when (link is null)
        {
            // A file is there, or the guest sees that file system read-only.
        }
    }

    private void Hide(string path)
    {
        string target = RootedPath.Resolve(Location, path);
        if (!Directory.Exists(target))
            return;
        ProcessCalls.Mount(
            "tmpfs",
            target,
            "tmpfs",
            MountFlags.NoSetUser | MountFlags.NoDevices | MountFlags.NoExecute,
            "mode=755,size=64k"
        );
        _volatile.RemoveAll(mount => IsIn(mount, target));
        _volatile.Add(target);
    }

    private void Bind(LaunchBind bind)
    {
        string target = MountTarget(bind.Target);
        if (!Path.Exists(target) && _binds.FindLast(outer => IsIn(target, outer.Target)).Bind is { IsOperators: true } granted)
            throw new IOException(
                $"{bind.Target} is inside the granted folder {granted.Source}, which has no such folder. Create an empty one."
            );
        _binds.Add((target, bind));
        if (Directory.Exists(bind.Source))
        {
            Directory.CreateDirectory(target);
        }
        else if (!File.Exists(target))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Create(target).Dispose();
        }
        string? real = bind.RealSource ?? (bind.IsOperators && Directory.Exists(bind.Source) ? bind.Source : null);
        using FolderHandle? opened = real is null
            ? null
            : FolderHandle.Find(real) ?? throw new IOException($"A part of {real} has become a symbolic link.");
        string source = opened?.PathOf(".") ?? bind.Source;
        if (bind.AsOwner && TryBindAsOwner(bind, source, target))
            Restrict(target, bind.ReadOnly);
        else
            BindOver(source, target, bind.ReadOnly);
    }

    private bool TryBindAsOwner(LaunchBind bind, string source, string target)
    {
        (uint user, uint group) = (_identity[0], _identity[1]);
        if (FileStatus.Read(source, followsLink: true) is not { } folder)
            return false;
        if (MountCalls.TryBindSwapped(source, target, (folder.User, user), (folder.Group, group)))
            return true;
        int granted = (int)folder.Mode >> (_identity.Skip(1).Contains(folder.Group) ? 3 : 0),
            needed = bind.ReadOnly ? 0b101 : 0b111;
        // A guest has a view of every version's state, but only that of its predecessor is sure to be read.
        bool isOptional = IsIn(bind.Target, GuestLayout.Versions) || IsIn(bind.Target, GuestLayout.Placed);
        if (user == 0 || isOptional || File.Exists(source) || (granted & needed) == needed || AccessLists.Exists(source))
            return false;
        throw new IOException(
            $"The release's user cannot use {bind.Source}, and this kernel or file system cannot mount it with another owner. "
                + $"Make the release with -User {HostUser.NameOf(folder.User)}, or run on the node: "
                + $"chown -R {user}:{group} '{bind.Source}/'"
        );
    }

    // Through an overlay the guest sees edits of the node's file until it writes to it, as entrypoint scripts do.
    private void Share(string file)
    {
        string source = RootedPath.Resolve("/", file);
        if (!File.Exists(source))
            return;
        string folder = Directory.CreateDirectory(Path.Combine(_layers, Path.GetFileName(file))).FullName,
            copy = Path.Combine(folder, Path.GetFileName(source));
        // An overlay does not show a file that is itself a mount, as on a node in a container.
        if (!TryOverlay(Path.GetDirectoryName(source)!, folder) || File.ReadAllText(copy) != File.ReadAllText(source))
            File.Copy(source, copy, overwrite: true);
        Bind(new LaunchBind(copy, file, ReadOnly: false));
    }

    // The guest has a /run of its own. It gets the file's folder, so that it sees the file that replaces this one.
    private void ShareResolver(string file, bool sharesEtc)
    {
        string name = Path.GetFileName(file),
            folder = Path.GetDirectoryName(file)!;
        Bind(
            folder == "/run"
                ? new LaunchBind(file, $"{GuestLayout.Resolver}/{name}", ReadOnly: true)
                : new LaunchBind(folder, GuestLayout.Resolver, ReadOnly: true)
        );
        string usual = Path.Combine(
            MountTarget(Path.GetDirectoryName(ResolverFile.Usual)!),
            Path.GetFileName(ResolverFile.Usual)
        );
        if (sharesEtc)
        {
            // The node's link leads into the guest's own /run. A regular file can only be covered.
            usual = RootedPath.Resolve(Location, ResolverFile.Usual);
            if (File.Exists(usual))
            {
                BindOver(file, usual, readOnly: true);
                return;
            }
        }
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(usual)!);
            File.Delete(usual);
            File.CreateSymbolicLink(usual, $"{GuestLayout.Resolver}/{name}");
        }
        catch (IOException)
        {
            // Another file is mounted there, as in a container: it is the guest's too.
        }
    }

    private void BindOver(string source, string target, bool readOnly)
    {
        ProcessCalls.Mount(source, target, null, MountFlags.Bind, null);
        Restrict(target, readOnly);
    }

    private void Restrict(string target, bool readOnly)
    {
        _volatile.RemoveAll(mount => IsIn(mount, target));
        const MountFlags data = MountFlags.Bind | MountFlags.Remount | MountFlags.NoSetUser | MountFlags.NoDevices;
        ProcessCalls.Mount(null, target, null, readOnly ? data | MountFlags.ReadOnly : data, null);
    }

    private static bool IsIn(string path, string folder) =>
        path == folder || (path.StartsWith(folder, StringComparison.Ordinal) && path[folder.TrimEnd('/').Length] == '/');
}
