using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Removes the unused folder after a handover by replication. A failure is only a warning.</summary>
internal sealed class ReplicaCleanup(ReplicaFolders folders, HostScript script, HandoverTable table)
{
    /// <summary>The recipe deletes its server's files. All others keep their paths.</summary>
    public async Task RunAsync(HandoverRecord record, CancellationToken cancellation)
    {
        string path = ReplicaFolders.PathOf(record);
        string unused = record.IsCommitted ? HostPlan.ReplacedFolder(path) : HostPlan.IncomingFolder(path);
        if (!Path.Exists(unused))
            return;
        string phase = record.IsCommitted ? "discard-previous" : "discard-next";
        string cause = "";
        try
        {
            await script.RunAsync(record, record.Info.Kind == HandoverKind.Import ? phase : $"{phase}-export", cancellation);
            if (folders.TryMerge(record, unused))
                return;
        }
        catch (Exception error) when (error is RefusalException or IOException)
        {
            cause = $" {error.Message}";
        }
        table.Warn(record.Key.Application, $"{unused} has files that could not move to {path}. Move or delete them.{cause}");
    }
}
