using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>The decisions about paths that all imports and exports share.</summary>
public static class HostRules
{
    public static string ShareFolder =>
        $"run this before the import: {FrontEnd.Current.GrantFolder} {{application}} Shared FOLDER -Node NODE";

    public static readonly Rule SpecialPath = Rule.Refusal("'{path}' must be an absolute path without special characters.");

    public static readonly Rule Occupied = Rule.Refusal("{path} exists already.", "Move it away.");

    public static readonly Rule FolderOutOfReach = Rule.Refusal(
        "The server names the folder {folder}, which does not exist or is closed to {user}.",
        "Correct the setting, or create the folder for that user."
    );

    public static readonly Rule PortOpensAtLoopback = Rule.Warning(
        Harm.Access,
        "Port {port} also opens at 127.0.0.1, where the recipe's hooks connect.",
        "If a firewall keeps the host's own users from the port, extend its rule to that address."
    );

    public static readonly Rule FilesNeedSharedFolder = Rule.Warning(
        Harm.None,
        "Jobs that use {statements} need a shared folder.",
        "Elsewhere the server cannot write and may read outdated files, and what it writes to /tmp never reaches the host. "
            + $"Give such jobs a folder outside /tmp, and {ShareFolder}"
    );

    public static readonly Rule LogFileStops = Rule.Warning(
        Harm.None,
        "The server stops writing to {file}.",
        $"Whatever watches that file must read: {FrontEnd.Current.Log} {{application}} -Node NODE"
    );

    /// <summary>Whether the node forwards clients to the guest. Otherwise the host accepts them where the server did.</summary>
    public static bool ForwardsClients(Hook hook) => hook["VM_HOST_LISTENERS"] is null;

    /// <summary>For the destinations of a server's main log, which in a guest is its standard output.</summary>
    public static IEnumerable<Finding> CheckLogs(string application, params IEnumerable<string?> destinations) =>
        from file in destinations
        where file is not (null or "" or "default" or "stdout" or "stderr" or "systemd/journal") && !file.IsBelow("/dev")
        select LogFileStops.Of(file, application);

    /// <summary>For a server whose addresses an import replaces with the wildcard.</summary>
    public static IEnumerable<Finding> CheckWidened(int port, IEnumerable<string> addresses) =>
        addresses.Any(address => address is "127.0.0.1" or "localhost" or "0.0.0.0" or "*") ? [] : [PortOpensAtLoopback.Of(port)];

    /// <summary>Refuses paths that would need quoting in a unit, a configuration file or VM_STATE.</summary>
    public static IEnumerable<Finding> Plain(params IEnumerable<string> paths) =>
        from path in paths
        where !IsNormal(path) || !path.All(c => char.IsAsciiLetterOrDigit(c) || "_./+@-".Contains(c))
        select SpecialPath.Of(path);

    public static bool IsNormal(string path) => path is ['/', _, ..] && !path.Split('/').Contains("..");

    /// <summary>For a path that root is to create.</summary>
    public static IEnumerable<Finding> CheckRootPath(string path)
    {
        Identity.AsRoot(() => HostPath.Resolve(path, followsLast: false));
        return Plain(path);
    }

    /// <summary>The server names these paths, and the daemon mounts them as root, whatever their parents allow.</summary>
    public static IEnumerable<Finding> CheckGrant(FolderGrant grant)
    {
        string folder = grant.Kind == FolderKind.Socket ? Path.GetDirectoryName(grant.HostPath)! : grant.HostPath;
        bool isAllowed = grant.Kind == FolderKind.Shared ? HostFiles.CanExecute(folder) : HostFiles.CanWrite(folder);
        return isAllowed ? [] : [FolderOutOfReach.Of(folder, Account.Current.User)];
    }
}

/// <summary>The mount points of a server's data and of the node's data folder, and the application's Disk if any.</summary>
public sealed record DataDisk(string Mount, string NodeMount, string? Granted = null)
{
    public static readonly Rule OtherDisk = Rule.Warning(
        Harm.None,
        "The data is on {mount}, but later versions keep theirs in the node's data folder.",
        $"Before you publish one, run {FrontEnd.Current.GrantFolder} {{application}} Disk PATH, with a folder outside the data. "
            + "Otherwise its export may be refused."
    );

    /// <summary>A host that has never had a daemon lacks the node's folder.</summary>
    public static DataDisk Observe(string data, string nodeData = Host.NodeData) =>
        new(
            Host.MountOf(data),
            Host.MountOf(Path.Exists(nodeData) ? nodeData : Path.GetDirectoryName(nodeData)!),
            Environment.GetEnvironmentVariable("VM_DISK")
        );

    public IEnumerable<Finding> Check(string application) =>
        Mount == NodeMount || Granted is not null ? [] : [OtherDisk.Of(Mount, application)];
}
