using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayService.Divergences;
using VersionManager.GatewayService.Idempotency;
using VersionManager.GatewayService.Journaling;
using VersionManager.GatewayService.Routes;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Tests.Handover;

/// <summary>The files that the gateway of each release stored.</summary>
public sealed class StoredFileTests
{
    private const string Keys = "gateway/store/keys.jsonl",
        Divergences = "gateway/store/divergences.jsonl",
        Versions = "gateway/store/versions.json";

    public static TheoryData<string> Releases => StoredFiles.Releases;

    public static TheoryData<string> CutoverReleases => StoredFiles.CutoverReleases;

    [Theory, MemberData(nameof(Releases))]
    public async Task Files_Opened_HaveEveryValue(string release)
    {
        using var files = new StoredFiles(release);
        string[] keyLines = File.ReadAllLines(files[Keys]),
            divergenceLines = File.ReadAllLines(files[Divergences]);
        await using IdempotencyStore keys = OpenKeys(files);
        await using DivergenceLog log = OpenDivergences(files);
        using VersionMemory versions = OpenVersions(files);

        Assert.Equal(2, keys.Count);
        foreach (IGrouping<string, string> lines in keyLines.GroupBy(KeyOf))
            StoredFiles.AssertPreserved(lines.Last(), JsonSerializer.Serialize(keys.Find(lines.Key)!, KeyJson.Default.KeyRecord));
        DivergenceInfo open = Assert.Single(log.List().Items);
        StoredFiles.AssertPreserved(divergenceLines[^1], JsonSerializer.Serialize(open, DivergenceJson.Default.DivergenceInfo));
        KnownVersion[] known =
        [
            .. versions.Known.Order().Select(version => new KnownVersion(version, versions.BehindSince(version))),
        ];
        StoredFiles.AssertPreserved(
            File.ReadAllText(files[Versions]),
            JsonSerializer.Serialize(known, RoutesJson.Default.KnownVersionArray)
        );
        Assert.False(TakeDamage(files));
    }

    [Theory, MemberData(nameof(Releases))]
    public async Task Key_WithoutAnyOneField_IsReportedOrReplayed(string release)
    {
        using var files = new StoredFiles(release);
        foreach ((_, string json) in File.ReadAllLines(files[Keys]).SelectMany(StoredFiles.Mutations))
        {
            File.WriteAllLines(files[Keys], [json]);
            await using IdempotencyStore keys = OpenKeys(files);
            Assert.Equal(TakeDamage(files) ? 0 : 1, keys.Count);
            if (keys.Count == 0 || keys.Find(KeyOf(json))!.Answer is not { } answer)
                continue;
            var context = new DefaultHttpContext();
            await answer.ReplayAsync(context);
            Assert.Equal(200, context.Response.StatusCode);
        }
    }

    [Theory, MemberData(nameof(Releases))]
    public async Task Divergence_WithoutAnyOneField_IsReportedOrListed(string release)
    {
        using var files = new StoredFiles(release);
        foreach ((_, string json) in StoredFiles.Mutations(File.ReadAllLines(files[Divergences])[^1]))
        {
            File.WriteAllLines(files[Divergences], [json]);
            await using DivergenceLog log = OpenDivergences(files);
            Assert.Equal(TakeDamage(files) ? 0 : 1, log.List().Total);
            Assert.All(log.List().Items.SelectMany(item => item.Versions), write => Assert.NotNull(write.Version));
        }
    }

    [Theory, MemberData(nameof(Releases))]
    public void Versions_WithoutAnyOneField_AreReportedOrKnown(string release)
    {
        using var files = new StoredFiles(release);
        foreach ((_, string json) in StoredFiles.Mutations(File.ReadAllText(files[Versions])))
        {
            File.WriteAllText(files[Versions], json);
            using VersionMemory versions = OpenVersions(files);
            Assert.Equal(TakeDamage(files), versions.Known.Count == 0);
        }
    }

    [Theory, MemberData(nameof(CutoverReleases))]
    public void Journal_Opened_KeepsEveryValueAndIsContinued(string release)
    {
        using var files = new StoredFiles(release);
        var journal = new JournalFile(files["gateway/store"], TimeProvider.System);
        int stored = File.ReadAllLines(journal.Files.PathOf(1)).Length;

        journal.Append(_ => [new JournalRecord(DateTimeOffset.UnixEpoch, [new(3, 0)]) { Session = "next" }], limit: null);

        List<long> numbers = [];
        foreach (ReadOnlyMemory<byte> line in SegmentFiles.Lines(journal.Files.Read(Assert.Single(journal.Files.List()))))
        {
            JournalRecord record = StoredJson.Read(line.Span, JournalJson.Default.JournalRecord);
            StoredFiles.AssertPreserved(
                Encoding.UTF8.GetString(line.Span),
                JsonSerializer.Serialize(record, JournalJson.Default.JournalRecord)
            );
            numbers.Add(record.Number);
        }
        Assert.Equal(Enumerable.Range(1, stored + 1).Select(number => (long)number), numbers);
    }

    private static string KeyOf(string line) => JsonElement.Parse(line).GetProperty("key").GetString()!;

    private static bool TakeDamage(StoredFiles files)
    {
        string[] damaged = Directory.GetFiles(files["gateway/store"], "*.damaged-*");
        Array.ForEach(damaged, File.Delete);
        return damaged.Length > 0;
    }

    private static IdempotencyStore OpenKeys(StoredFiles files) =>
        new(files[Keys], new KeyOptions(), TimeProvider.System, NullLogger<IdempotencyStore>.Instance);

    private static DivergenceLog OpenDivergences(StoredFiles files) =>
        new(files[Divergences], "store", TimeProvider.System, NullLogger<DivergenceLog>.Instance);

    private static VersionMemory OpenVersions(StoredFiles files) =>
        new(files[Versions], TimeProvider.System, NullLogger<VersionMemory>.Instance);
}
