using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>Keeps the older version from filling the disk. It runs in the active version's guest.</summary>
internal sealed class FollowerDisk(ServerPair servers)
{
    public static readonly Rule NoSpaceToFollow = Rule.Refusal(
        "Version {version} gets no writes, because the disk has only {free} free, and that needs {needed}.",
        "Free some space."
    );

    // The place in the source's binary log at which replication has ended.
    private static string EndFile => Options.Temporary("vmproxy-follower-end");

    /// <summary>The active version's disks. A rollback may be meant to leave those, so it needs only the target's.</summary>
    public FollowerSpace Space =>
        servers.Hook["VM_PHASE"] == "follow"
            ? FollowerSpace.SharedWithFollower(servers.Hook, servers.Hook.Require("VM_STATE").Split(':'))
            : FollowerSpace.OfRollback(Files.FreeBytes(servers.TargetState.Data));

    /// <summary>The follower writes what it has missed to its relay log, its binary log and its tables.</summary>
    public static Finding[] Check(string version, FollowerSpace space, long missedBytes)
    {
        long needed = space.Reserve + 3 * missedBytes;
        return NoSpaceToFollow.When(
            space.Total > 0 && space.Free < needed,
            version,
            CopyMeter.Size(space.Free),
            CopyMeter.Size(needed)
        );
    }

    public static void ForgetEnd() => File.Delete(EndFile);

    /// <summary>Refuses unless there is space for a new copy to begin, or for the present one to catch up.</summary>
    public Finding[] Check(bool catchesUp)
    {
        string[] end = catchesUp ? Files.ReadOrEmpty(EndFile).Split('\n') : [];
        return Check(servers.Cutover.To, Space, end is [[_, ..], _] ? servers.Source.LoggedAfter(end) : 0);
    }

    /// <summary>Removes the channel, and with it the relay logs. The source's binary log still has their transactions.</summary>
    public void EndReplication()
    {
        using Session follower = (servers.TargetServer with { TimeoutSeconds = Server.FrozenSeconds }).Open();
        var channel = Channel.ToOtherVersion(follower);
        if (channel.Applied is not [_, _] place)
            return;
        Files.Replace(EndFile, string.Join('\n', place), isDurable: false);
        channel.Abort();
    }
}
