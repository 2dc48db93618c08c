using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>A folder with certificates or keys. Outside /etc, guests see renewals reliably only if it is shared.</summary>
/// <param name="Path">As the server or a link names it.</param>
/// <param name="IsSafe">Whether the server can enter it, and only root can redirect it.</param>
internal sealed record TlsFolder(string Path, bool IsSafe)
{
    public const string Variables = "ssl_ca ssl_capath ssl_cert ssl_key ssl_crl ssl_crlpath";

    public static readonly Rule CertificateNotShared = Rule.Warning(
        "The server may not see renewed TLS files in {folder}.",
        "Move them to /etc/mysql, or restart the version after each renewal."
    );

    // The daemon refuses most of these, and a guest does not start if a reboot has removed a shared folder.
    private static readonly string[] Unshared =
    [
        .. "/tmp /var/tmp /run /dev /proc /sys /boot /root /bin /sbin /lib /lib64 /usr/bin /usr/sbin /usr/lib".Split(' '),
        .. "/usr/lib64 /usr/local/bin /usr/local/sbin".Split(' '),
        Host.NodeData,
    ];
    private static readonly string[] Containers = "/home /opt /usr/share /var/cache /var/log /var/spool".Split(' ');

    /// <summary>Needs the rights of the server's account. A renewal may change a link or its target, so both count.</summary>
    public static TlsFolder[] Observe(Dictionary<string, string> globals, string data) =>
        [
            .. from name in Variables.Split(' ')
            where globals.GetValueOrDefault(name) is not (null or "" or "NULL")
            let named = System.IO.Path.GetFullPath(globals[name], data).TrimEnd('/')
            from path in new[] { named, HostFiles.RealPath(named) }
            let folder = name.EndsWith("path", StringComparison.Ordinal) ? path : ParentOf(path)
            where !HostFiles.IsSame(folder, data)
            select new TlsFolder(
                folder,
                HostFiles.Status(folder, followsLink: false) is { IsFolder: true }
                    && HostFiles.CanExecute(folder)
                    && Host.IsRoots(ParentOf(folder))
            ),
        ];

    /// <summary>Adds a read-only grant or a warning, unless guests see the current files anyway.</summary>
    public HostPlan AddTo(HostPlan plan)
    {
        IReadOnlyList<FolderGrant> grants = plan.Folders ?? [];
        if (Path.IsAtOrBelow("/etc") || grants.Any(grant => grant.Kind == FolderKind.Shared && Path.IsAtOrBelow(grant.HostPath)))
            return plan;
        bool overlaps = Unshared
            .Concat(grants.Select(grant => grant.HostPath))
            .Any(other => other.IsAtOrBelow(Path) || Path.IsAtOrBelow(other));
        if (!IsSafe || overlaps || Containers.Contains(Path) || HostRules.Plain(Path).Any())
            return plan.With([CertificateNotShared.Of(Path)]);
        return plan with { Folders = [.. grants, new(FolderKind.Shared, Path, ReadOnly: true)] };
    }

    private static string ParentOf(string path) => System.IO.Path.GetDirectoryName(path) ?? "/";
}
