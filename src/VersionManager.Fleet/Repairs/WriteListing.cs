using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;

namespace VersionManager.Fleet.Repairs;

/// <summary>Writes a node's journalled writes after a sequence number and warns about gaps, or writes only the gaps.</summary>
internal sealed class WriteListing(ReleaseKey key, long after, int? first, bool gapsOnly)
{
    public async Task RunAsync(VmNode node, IWorkOutput output, CancellationToken cancellation)
    {
        int left = gapsOnly ? 1 : first ?? int.MaxValue;
        // The first page waits for a version's last writes. The gaps come next, since a pipeline may stop at any write.
        WritePage page = await node.Client.GetWritesAsync(key, after, left, cancellation).ConfigureAwait(false);
        HashSet<GapKind> reported = [];
        await ReportGapsAsync().ConfigureAwait(false);
        // No output would look like a version that needs no repair.
        if (after == 0 && page.Items.Count + reported.Count == 0)
        {
            IReadOnlyList<AppVersionInfo> known = await node.Client.GetVersionsAsync(cancellation).ConfigureAwait(false);
            if (!known.Any(item => item.Application == key.Application && item.Version == key.Version))
                output.WriteWarning($"{node.Name} does not know {key}.{UnknownVersionHint.Suggest(key.Application, known)}");
        }
        if (gapsOnly)
            return;
        bool hasPages = page.Next is not null;
        while (true)
        {
            foreach (WriteInfo write in page.Items)
                output.Write(AppWrite.Of(node.Name, key.Application, write));
            left -= page.Items.Count;
            if (left == 0 || page.Next is not { } next)
                break;
            page = await node.Client.GetWritesAsync(key, next, left, cancellation).ConfigureAwait(false);
        }
        // Writes may have been evicted between two pages.
        if (hasPages)
            await ReportGapsAsync().ConfigureAwait(false);

        async Task ReportGapsAsync()
        {
            IReadOnlyList<JournalGap> gaps = await node.Client.GetJournalGapsAsync(key, cancellation).ConfigureAwait(false);
            foreach (JournalGap gap in gaps.Where(gap => reported.Add(gap.Kind)))
            {
                if (gapsOnly)
                    output.Write(AppWriteGap.Of(node.Name, key.Application, key.Version, gap));
                else
                    output.WriteWarning($"{node.Name}: gap in the journal of {key}: {gap.Describe()}");
            }
        }
    }
}
