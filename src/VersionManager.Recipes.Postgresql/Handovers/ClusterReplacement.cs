using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>The steps of an export to a <see cref="ClusterSuccessor"/>.</summary>
internal sealed partial class ClusterReplacement(ExportedVersion version, NewServer server)
{
    private string OldCluster => version.Origin!.Cluster!;

    /// <summary>Changes the lines of a postgresql.conf that set one port.</summary>
    public static string WithPort(string raw, string port, int next) =>
        PortLine().Replace(raw, line => line.Groups["port"].Value == port ? $"port = {next}" : line.Value);

    /// <summary>The port that pg_createcluster would choose.</summary>
    public static int FreePort(IEnumerable<DebianCluster> clusters, IEnumerable<int> listening) =>
        Enumerable.Range(5432, 60000).Except(listening).First(port => clusters.All(cluster => cluster.Port != $"{port}"));

    /// <summary>Adds the named lines of the old postgresql.auto.conf to the new one, unless that sets them itself.</summary>
    public static string WithSystemTexts(string raw, string oldRaw, string[] names)
    {
        string[] missing = [.. names.Except(raw.Split('\n').Select(NameIn), StringComparer.OrdinalIgnoreCase)];
        IEnumerable<string> lines = oldRaw
            .Split('\n')
            .Where(line => missing.Contains(NameIn(line), StringComparer.OrdinalIgnoreCase));
        return (raw is "" or [.., '\n'] ? raw : $"{raw}\n") + string.Concat(lines.Select(line => $"{line}\n"));

        static string NameIn(string line) => line.TrimStart().Split(' ', '\t', '=')[0];
    }

    public IEnumerable<Step> Prepare()
    {
        if (server.StaleName is string name)
            yield return new ServiceStep(null, () => RenameStaleCluster(name));
        yield return CreateParent(server.Folder);
        if (server.MovesData)
            yield return CreateParent(server.Data);
        yield return new CreateFolder(server.Folder, "755", MayHaveData: true);
        yield return new ServiceStep(null, WriteFiles, DeleteFiles);
        yield return new ReloadUnits();
    }

    public IEnumerable<Step> Adopt()
    {
        // In the guest, these settings came from the release.
        if (version.Origin!.SystemTexts is string names)
            yield return new ServiceStep(null, () => KeepSystemTexts(names.Split(' ')));
        // A guest that found no data directory would create an empty one, so a link takes its place at the same moment.
        if (server.MovesData)
            yield return new ServiceStep(
                null,
                () => HostFiles.MoveAndLink(version.HostData, server.Data),
                () => HostFiles.UndoMoveAndLink(version.HostData, server.Data)
            );
        yield return new ServiceStep(null, () => HostFiles.Write($"{server.Folder}/start.conf", StartMode()));
    }

    /// <summary>The old cluster must have been marked as stale.</summary>
    public IEnumerable<Step> Finish()
    {
        yield return new ServiceStep(null, RemoveRecipeFiles);
        yield return new ServiceStep(null, ReleaseOldCluster);
        // Debian's generator enables a cluster only at run time, and only if start.conf says "auto".
        if (version.OriginUnit is string old && server.Unit is not null && Systemd.Property(old, "UnitFileState") == "enabled")
            yield return new EnableUnit(server.Unit, old);
    }

    // Debian's tools expect the folder of a major version to be the service's.
    private static ServiceStep CreateParent(string path) =>
        new(
            null,
            () => Host.Command("mkdir", "-m", "755", "--", HostPaths.Parent(path)).TryText(),
            () => Host.Command("rmdir", "--", HostPaths.Parent(path)).TryText()
        );

    private void KeepSystemTexts(string[] names)
    {
        string file = $"{(server.MovesData ? version.HostData : server.Data)}/postgresql.auto.conf";
        string old = HostFiles.Read($"{version.Origin!.Data}/postgresql.auto.conf");
        HostFiles.Write(file, WithSystemTexts(HostFiles.ReadOrEmpty(file), old, names));
    }

    private string StartMode() =>
        ServerLock.Enable(HostFiles.ReadOrEmpty($"{HostPaths.ClusterFolder(OldCluster)}/start.conf")) is [_, ..] text
            ? text
            : "auto\n";

    private void RenameStaleCluster(string name)
    {
        if (ServerLock.IsStale(server.Folder))
            Host.Run("pg_renamecluster", [.. server.Cluster!.Split('/'), name]);
    }

    private void WriteFiles()
    {
        if (ServerLock.IsStale(server.Folder))
            throw new HookException($"{ExportPlan.ConfigurationExists.Of(server.Folder)}");
        DeleteFiles();
        // An interrupted pg_renamecluster can leave the old path in a stale cluster, whose pg_dropcluster would delete it.
        ClusterSuccessor.CheckUnclaimed(server.Data, DebianCluster.List()).Require();
        new ClusterFiles(OldCluster, server.Cluster!, server.Folder, server.Data).Write(server.Bin).Require();
        Host.Run("sync", "--file-system", server.Folder);
    }

    // If the rename has failed, the folder is still the stale cluster's.
    private void DeleteFiles()
    {
        if (!ServerLock.IsStale(server.Folder))
            HostFiles.Delete(HostFiles.Entries(server.Folder));
    }

    // Like pg_createcluster, this leaves no configuration of initdb in the data directory.
    private void RemoveRecipeFiles()
    {
        HostFiles.Delete(HostFiles.Entries(server.Data, "versionmanager-*.conf"));
        HostFiles.Delete(
            from name in (string[])["postgresql.conf", "pg_hba.conf", "pg_ident.conf", Collations.LibraryRecord.Name]
            select $"{server.Data}/{name}"
        );
        if (server.MovesData && HostFiles.LinkTarget(version.HostData) == server.Data)
            HostFiles.Delete(HostFiles.Entries(version.HostState));
    }

    // psql chooses its cluster by the port, so the stale cluster gives it up.
    private void ReleaseOldCluster()
    {
        if (!ServerLock.IsStale(HostPaths.ClusterFolder(OldCluster)))
            return;
        int port = FreePort(DebianCluster.List(), Listener.All().Select(each => each.Port));
        new EditFile(version.Origin!.Config, null, text => WithPort(text, version.Port, port)).Apply();
        // The successor has a copy of this link, and pg_dropcluster would delete its target.
        if (HostFiles.LinkTarget($"{HostPaths.ClusterFolder(OldCluster)}/log") is not null)
            HostFiles.DeleteName($"{HostPaths.ClusterFolder(OldCluster)}/log");
        if (version.OriginUnit == $"postgresql@{OldCluster.Replace('/', '-')}.service")
            new UnblockUnit(version.OriginUnit).Apply();
    }

    [GeneratedRegex(@"^[ \t]*port[ \t=]+'?(?<port>[0-9]+)'?", RegexOptions.Multiline | RegexOptions.IgnoreCase)]
    private static partial Regex PortLine();
}
