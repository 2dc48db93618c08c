using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Hosts;

/// <summary>A file of a server's TLS settings. Outside /etc, a guest sees a renewed one only in a shared folder.</summary>
/// <param name="Path">As the server names it.</param>
/// <param name="Folders">The real folders of that name and of its target.</param>
/// <param name="IsSafe">Whether only root can redirect those folders, and the server can enter them.</param>
public sealed record CertificateFile(string Path, string[] Folders, bool IsSafe)
{
    public static readonly Rule CertificateRenewal = Rule.Warning(
        Harm.WrongResult,
        "A guest may not see a renewed {file}.",
        "Keep it in /etc or in a shared folder of the application, or restart the version after each renewal."
    );

    // Guests need these for themselves, or would not start after a reboot has emptied them.
    private static readonly string[] Unshared =
    [
        .. "/tmp /var/tmp /run /dev /proc /sys /boot /root /usr/lib /usr/lib64 /usr/bin /usr/sbin".Split(' '),
        .. "/usr/local/bin /usr/local/sbin".Split(' '),
        Host.NodeData,
    ];

    // The daemon refuses to share these whole.
    private static readonly string[] Containers = "/usr/local /usr/share /var/cache /var/lib /var/log /var/spool".Split(' ');

    /// <summary>Needs the rights of the server's account.</summary>
    public static CertificateFile Observe(string path)
    {
        string[] folders = [.. new[] { HostFiles.RealPath(Parent(path)), Parent(HostFiles.RealPath(path)) }.Distinct()];
        return new(path, folders, folders.All(folder => folder.IsAtOrBelow("/etc") || IsSafe(folder)));

        static string Parent(string file) => System.IO.Path.GetDirectoryName(file) ?? "/";

        static bool IsSafe(string folder) => Host.IsRoots(Parent(folder)) && HostFiles.CanExecute(folder);
    }

    /// <summary>Adds read-only grants, or a warning.</summary>
    public HostPlan AddTo(HostPlan plan)
    {
        IReadOnlyList<FolderGrant> grants = plan.Folders ?? [];
        string[] missing =
        [
            .. from folder in Folders
            where !folder.IsAtOrBelow("/etc")
            where !grants.Any(grant => grant.Kind == FolderKind.Shared && folder.IsAtOrBelow(grant.HostPath))
            select folder,
        ];
        if (missing is [])
            return plan;
        string[] ofVersions =
        [
            .. from grant in grants where grant.Kind != FolderKind.Shared select grant.HostPath,
            .. plan.State?.OfType<string>() ?? [],
        ];
        if (!IsSafe || !missing.All(folder => CanShare(folder, ofVersions)))
            return plan.With([CertificateRenewal.Of(Path)]);
        return plan with
        {
            Folders = [.. grants, .. missing.Select(path => new FolderGrant(FolderKind.Shared, path, ReadOnly: true))],
        };
    }

    /// <summary>Whether a folder can be shared read-only, beside those that the server has to write.</summary>
    public static bool CanShare(string folder, string[] ofVersions) =>
        folder.LastIndexOf('/') > 0
        && !HostRules.Plain(folder).Any()
        && !Containers.Contains(folder)
        && !Unshared.Any(folder.IsAtOrBelow)
        && !ofVersions.Any(own => own.IsAtOrBelow(folder) || folder.IsAtOrBelow(own));
}
