using System.Text.RegularExpressions;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>
/// Keeps the host's tools away from imported data. They would take a guest's server for dead, because its process id is not the
/// host's. Hosts that earlier releases imported have the same lines and links.
/// </summary>
internal sealed partial class ServerLock(string application, Origin origin, Account account)
{
    /// <summary>Ends the lines that an import adds.</summary>
    public const string Tag = "# VersionManager";

    private const string Disabled = $"disabled {Tag} has taken over this cluster, which was: ";

    /// <summary>The lines for the server's own postgresql.conf.</summary>
    public string Lines =>
        origin.Cluster is null
            // pg_ctl start fails before it touches the data. A guest may include this file, but defaults.conf overrides the line.
            ? $"unix_socket_permissions = 'VersionManager has taken over this server' {Tag}\n"
            : $"external_pid_file = '' {Tag}\ndata_directory = '{Placeholder}' {Tag}\n";

    // What Debian's tools take for the data directory.
    private string Placeholder => $"{HostPaths.Home}-{application}.placeholder";

    private string StartFile => $"/etc/postgresql/{origin.Cluster}/start.conf";

    private string DataLink => $"/etc/postgresql/{origin.Cluster}/pgdata";

    /// <summary>Adds lines in place of those added before.</summary>
    public static string WithLines(string text, string lines)
    {
        string own = TaggedLine().Replace(text, "");
        return lines == "" || own is "" or [.., '\n'] ? own + lines : $"{own}\n{lines}";
    }

    public static string Disable(string startFile) => StartMode().Replace(startFile, $"{Disabled}$0");

    /// <summary>Restores the earlier start mode, unless another is given.</summary>
    public static string Enable(string startFile, string? mode = null) => DisabledMode().Replace(startFile, mode ?? "$1");

    /// <summary>Whether the host still has the server. A cluster that was dropped and created again has other data.</summary>
    public bool HasServer() =>
        File.Exists(origin.Config)
        && (
            TaggedLine().IsMatch(Editor(origin.Config).Read(origin.Config))
            || Host.IsSameFile(origin.Setting(account, "data_directory") ?? "", origin.Data)
        );

    public void Lock()
    {
        if (origin.Cluster is not null && File.Exists(origin.Config))
        {
            // start.conf stops every command but "stop" and pg_dropcluster. Without an external_pid_file those try the socket,
            // and refuse. If nothing serves it, they delete only these links. No server starts in a folder of this mode.
            Host.Run("install", "-d", "-m", "755", "-o", account.User, "-g", account.Group, Placeholder);
            string[] names = ["PG_VERSION", "global", "postgresql.auto.conf", "postmaster.pid"];
            account.Command("ln", "-sfn", "-t", Placeholder).With(names.Select(name => $"{origin.Data}/{name}")).Run();
            // Without pg_dropcluster, the package's purge deletes this link's target instead of the default data directory.
            if (new FileInfo(DataLink).LinkTarget is null)
                File.CreateSymbolicLink(DataLink, Placeholder);
            Host.Run("sync", Placeholder, HostPaths.Parent(Placeholder));
            if (!File.Exists(StartFile))
                Host.Run("install", "-T", "-m", "644", "/dev/null", StartFile);
            Edit(StartFile, text => Disable(text == "" ? "auto\n" : text));
        }
        Edit(origin.Config, text => WithLines(text, Lines));
    }

    /// <inheritdoc cref="Enable"/>
    public void Unlock(string? mode = null)
    {
        Edit(origin.Config, text => WithLines(text, ""));
        if (origin.Cluster is null)
            return;
        if (new FileInfo(DataLink).LinkTarget == Placeholder)
            File.Delete(DataLink);
        Edit(StartFile, text => Enable(text, mode));
        HostPaths.Root.Delete(Placeholder);
    }

    // A guest can plant links in the data directory. Files elsewhere may belong to root.
    private Account Editor(string file) => file.IsBelow(origin.Data) ? account : HostPaths.Root;

    private void Edit(string file, Func<string, string> change)
    {
        if (File.Exists(file))
            Editor(file).Write(file, change(Editor(file).Read(file)));
    }

    [GeneratedRegex($@"^.* {Tag}$\n?", RegexOptions.Multiline)]
    private static partial Regex TaggedLine();

    [GeneratedRegex(@"^[ \t]*(auto|manual)[ \t\r]*(#.*)?$", RegexOptions.Multiline)]
    private static partial Regex StartMode();

    [GeneratedRegex($"^{Disabled}(.*)", RegexOptions.Multiline)]
    private static partial Regex DisabledMode();
}
