using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Etcd.Instance;

/// <summary>Builds the folder "incoming" from a snapshot, with this version's own etcdctl.</summary>
internal sealed class Restore(Options options, StateFolder state, string cutover, int? seconds = null)
{
    /// <summary>Takes a snapshot of a source without clients, and returns the fingerprint of its contents.</summary>
    public static string Capture(Server source, Action save)
    {
        Attempt.Require(source.Barrier, "There is no quorum in the source.");
        string contents = source.ReadFingerprint();
        save();
        return source.ReadFingerprint() == contents
            ? contents
            : throw new HookException("Keys or leases of the source changed during its snapshot. Try again.");
    }

    /// <summary>Fetches the snapshot from the other guest.</summary>
    public void FromSource(string cluster)
    {
        using var source = new Server(options, options.OtherGuest);
        if ($"{source.ReadStatus().Header.ClusterId}" != cluster)
            throw new HookException($"the source does not respond at {options.OtherGuest}.");
        state.RemoveLeftovers();
        string contents = Capture(source, () => Snapshots.Save(source, state["incoming.db"], seconds ?? int.MaxValue));
        FromFile("incoming.db", source.ReadMembership(), $"{cluster} {contents}");
    }

    /// <summary>Uses the snapshot that a hook has sent.</summary>
    public void FromHook(long length, string members, string contents)
    {
        if (new FileInfo(state["incoming.db"]).Length != length)
            throw new HookException("the snapshot is incomplete.");
        // A copy of the database's file consists of whole pages.
        FromFile("incoming.db", new(options, Membership.Split(members)), contents, hasChecksum: length % 512 != 0);
    }

    /// <summary>
    /// The contents determine the cluster id, and etcd rejects peers with another id. Members that restored different contents,
    /// or nothing, therefore never form one cluster.
    /// </summary>
    public void FromFile(string name, Membership members, string contents, bool hasChecksum = true)
    {
        state.Remove("incoming");
        new Programs(options.Hook)
            .Etcdctl.WithVariable("GOGC", "400")
            .With("snapshot", "restore", state[name], "--data-dir", state["incoming"], "--name", options.OwnAddress)
            .With([.. members.Flags, $"--initial-cluster-token={cutover} {contents}", $"--skip-hash-check={!hasChecksum}"])
            .Run(timeout: seconds is int limit ? TimeSpan.FromSeconds(limit) : null);
        state.WriteNote("restored", cutover);
        Array.ForEach(Directory.GetFileSystemEntries(state["incoming"], "*", SearchOption.AllDirectories), Files.Sync);
        Files.Sync(state["incoming"]);
        state.Write("members", $"{members}\n");
    }
}
