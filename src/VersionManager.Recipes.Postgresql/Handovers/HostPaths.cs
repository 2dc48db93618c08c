using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.HostEdits;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Where the recipe keeps things on the host.</summary>
internal static class HostPaths
{
    /// <summary>The first state folder. It holds the recipe's own files, and the data of later versions.</summary>
    public const string Home = "/var/lib/postgresql";

    /// <summary>Each version has a private socket here, so that the hooks log in to both by the server's own rules.</summary>
    public static string VersionSockets(string application) => $"{Home}-{application}.sockets";

    /// <inheritdoc cref="HostOrigin.Folder"/>
    public static string HostEdits(string application) => $"{VersionSockets(application)}/{HostOrigin.Folder}";

    /// <summary>The configuration folder of a Debian cluster, such as "15/main".</summary>
    public static string ClusterFolder(string cluster) => $"/etc/postgresql/{cluster}";

    /// <summary>Whether Debian's tools would start these programs for a cluster of that major version.</summary>
    public static bool IsDebians(string bin, string major) =>
        HostFiles.IsSame(bin, $"/usr/lib/postgresql/{major}/bin") && Host.Locate("pg_ctlcluster") is not null;

    /// <summary>What precedes the last slash.</summary>
    public static string Parent(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    /// <summary>The lines of a small file; none if it cannot be read.</summary>
    public static string[] Head(string file) =>
        RawText.Decode(HostFiles.ReadOrEmpty(file)).TrimEnd('\n') is [_, ..] text ? text.Split('\n') : [];
}
