namespace VersionManager.Fleet.Install;

/// <summary>A program or shared library that the daemon uses on a node.</summary>
/// <param name="Program">The program's name or path, or the library's name.</param>
/// <param name="Package">The Debian package that contains it.</param>
/// <param name="RpmPackage">The Fedora and RHEL package that contains it; null if there is none.</param>
/// <param name="Purpose">What it does, as a phrase that follows "it".</param>
internal sealed record NodeTool(string Program, string Package, string? RpmPackage, string Purpose)
{
    /// <summary>Whether the daemon needs it in any case.</summary>
    public bool Required { get; init; } = true;

    /// <summary>The file names of a library, one of which is needed; empty for a program.</summary>
    public IReadOnlyList<string> Libraries { get; init; } = [];

    /// <summary>Every program and library. <c>NodeToolTests</c> compares the list with the daemon's source.</summary>
    public static IReadOnlyList<NodeTool> All { get; } =
    [
        // The .NET runtime loads whichever it finds.
        new("libssl", "libssl3", "openssl-libs", "provides TLS and checksums") { Libraries = ["libssl.so.3", "libssl.so.1.1"] },
        new("libseccomp", "libseccomp2", "libseccomp", "filters system calls") { Libraries = ["libseccomp.so.2"] },
        new("libnftables", "libnftables1", "nftables", "changes packet rules") { Libraries = ["libnftables.so.1"] },
        new("runc", "runc", "runc", "runs guests in namespaces"),
        new("nft", "nftables", "nftables", "sends managed ports to the daemon"),
        new("ip", "iproute2", "iproute", "makes the guests' links"),
        new("rsync", "rsync", "rsync", "fetches releases from other nodes"),
        new("ssh-keygen", "openssh-client", "openssh", "verifies the signatures of releases"),
        new("unshare", "util-linux", "util-linux", "confines rsync"),
        new("/usr/bin/unshare", "util-linux", "util-linux", "maps the owners of an application's folders"),
        new("flock", "util-linux", "util-linux", "runs the commands of an import or export one at a time"),
        new("tar", "tar", "tar", "unpacks the root archives of releases"),
        new("find", "findutils", "findutils", "detects that a stopped server's data was restored"),
        new("cp", "coreutils", "coreutils", "fills new state folders"),
        new("env", "coreutils", "coreutils", "starts rsync and tar"),
        new("/bin/rm", "coreutils", "coreutils", "deletes folders"),
        new("/bin/sh", "dash", "bash", "starts the gateway programs of releases"),
        new("linux.uml", "user-mode-linux", null, "runs guests in User-mode Linux (isolation uml)") { Required = false },
    ];
}
