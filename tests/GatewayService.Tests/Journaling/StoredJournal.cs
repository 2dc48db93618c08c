using VersionManager.Contracts.Writes;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Tests.Journaling;

/// <summary>The content of a journal's files.</summary>
internal sealed class StoredJournal
{
    public StoredJournal(string folder)
    {
        var files = new SegmentFiles(folder, JournalRecord.FileName);
        foreach (ReadOnlyMemory<byte> line in files.List().SelectMany(first => SegmentFiles.Lines(files.Read(first))))
        {
            JournalRecord? record = line.IsEmpty ? null : StoredJson.Read(line.Span, JournalJson.Default.JournalRecord);
            Summary.Apply(record);
            if (record?.Write is { } write)
                Writes.Add(write);
        }
    }

    public JournalSummary Summary { get; } = new();

    public List<JournalWrite> Writes { get; } = [];

    public GapKind[] Gaps(string version) => [.. Summary.GapsOf(new Version(version)).Select(gap => gap.Kind).Order()];
}
