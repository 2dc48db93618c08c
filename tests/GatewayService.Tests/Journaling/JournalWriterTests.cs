using Microsoft.Extensions.Logging.Abstractions;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayService.Journaling;

namespace VersionManager.GatewayService.Tests.Journaling;

public sealed class JournalWriterTests : IDisposable
{
    private const long Limit = 16 << 10;

    private readonly string _folder = Directory.CreateTempSubdirectory("vmjournal-").FullName;

    [Fact]
    public void Gateway_ThatWasKilled_LeavesAGapForItsCurrentVersionsOnly()
    {
        using JournalWriter killed = Start("1.0");
        Record(killed, "1.0");
        Serve(killed, "2.0");
        Record(killed, "2.0");
        killed.Dispose();
        File.AppendAllText(Segments()[^1], "12345678 {\"ti");

        using JournalWriter next = Start("3.0");
        var journal = new StoredJournal(_folder);

        Assert.Equal(2, journal.Writes.Count);
        Assert.Equal(
            [
                [],
                [GapKind.Interrupted],
                [],
            ],
            (GapKind[][])[journal.Gaps("1.0"), journal.Gaps("2.0"), journal.Gaps("3.0")]
        );
    }

    [Fact]
    public void Gateways_ThatOverlapInAHandover_ShareOneJournalWithoutAGap()
    {
        using JournalWriter old = Start("2.0"),
            next = Start("2.0");

        for (int i = 0; i < 12; i++)
            Record(i % 2 == 0 ? old : next, "2.0", $"/{i}");
        var journal = new StoredJournal(_folder);

        Assert.True(Segments().Length > 1);
        Assert.Equal(Enumerable.Range(0, 12).Select(i => $"/{i}"), journal.Writes.Select(write => write.Target));
        Assert.Empty(journal.Gaps("2.0"));
    }

    [Fact]
    public void SizeLimit_CountsTheEvictedWritesOfEachVersion()
    {
        using JournalWriter writer = Start("1.0");

        for (int i = 0; i < 50; i++)
            Record(writer, "1.0");
        Serve(writer, "2.0");
        Record(writer, "2.0");
        var journal = new StoredJournal(_folder);

        Assert.InRange(Segments().Sum(path => new FileInfo(path).Length), Limit / 2, Limit);
        JournalGap gap = Assert.Single(journal.Summary.GapsOf(new Version(1, 0)));
        Assert.Equal((GapKind.Evicted, 51 - journal.Writes.Count), (gap.Kind, gap.Count));
        Assert.Empty(journal.Gaps("2.0"));
    }

    [Theory]
    [InlineData("change")]
    [InlineData("delete")]
    [InlineData("truncate the last")]
    public void Damage_IsAGap(string damage)
    {
        using JournalWriter writer = Start("2.0");
        for (int i = 0; i < 14; i++)
            Record(writer, "2.0", "/order");
        string[] segments = Segments();

        if (damage == "change")
            File.WriteAllText(segments[1], File.ReadAllText(segments[1]).Replace("/order", "/older", StringComparison.Ordinal));
        else if (damage == "delete")
            File.Delete(segments[1]);
        else
            File.WriteAllText(segments[^1], File.ReadAllText(segments[^1])[..^10]);
        Record(writer, "2.0", "/order");
        var journal = new StoredJournal(_folder);

        Assert.Equal([GapKind.Damaged], journal.Gaps("2.0"));
        Assert.All(journal.Writes, write => Assert.Equal("/order", write.Target));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string[] Segments() => [.. Directory.GetFiles(_folder, "journal-*.log").Order(StringComparer.Ordinal)];

    private JournalWriter Start(string version)
    {
        var file = new JournalFile(_folder, TimeProvider.System);
        var writer = new JournalWriter(file, [], TimeProvider.System, NullLogger<JournalWriter>.Instance);
        Serve(writer, version);
        return writer;
    }

    private static void Serve(JournalWriter writer, string version) =>
        writer.Write([new JournalRecord(DateTimeOffset.UnixEpoch, [new(version)]) { Session = writer.Session }], Limit);

    private static void Record(JournalWriter writer, string version, string target = "/")
    {
        var message = new CapturedMessage([], new CapturedBody([], IsComplete: true));
        VersionWrite[] outcomes = [new(new Version(version), WriteOutcome.Committed, 200, null)];
        writer.Write(
            [new CapturedWrite(DateTimeOffset.UnixEpoch, "PUT", target, outcomes, null, message, message).ToRecord()],
            Limit
        );
    }
}
