using VersionManager.Recipes.Postgresql.Collations;

namespace VersionManager.Recipes.Tests;

public sealed class CollationTests
{
    private const string English = "locale en_US.utf8";
    private static readonly LibraryRecord Debian12 = Record("2.36", "72.1", "a");
    private static readonly LibraryRecord Debian13 = Record("2.41", "76.1", "b");

    [Theory]
    [InlineData("c", "en_US.UTF-8", "2.36", "2.36", "", "None")]
    [InlineData("c", "en_US.UTF-8", "2.36", "2.41", "", "Rebuild")]
    [InlineData("c", "en_US.UTF-8", "2.36", "2.36", English, "Rebuild")]
    [InlineData("c", "en_US.UTF-8", "2.36", "2.36", "locale de_DE.utf8", "None")]
    [InlineData("c", "en_US.UTF-8", "2.36", "2.36", "ICU", "None")]
    [InlineData("c", "en_US.UTF-8", "2.36", "2.36", LibraryRecord.Unknown, "None")]
    [InlineData("c", "en_US.UTF-8", "", "", LibraryRecord.Unknown, "Check")]
    [InlineData("c", "C.UTF-8", "", "", "glibc", "Rebuild")]
    [InlineData("c", "C.UTF-8", "", "", LibraryRecord.Unknown, "Check")]
    [InlineData("c", "C", "", "", "glibc", "None")]
    [InlineData("c", "POSIX", "", "", LibraryRecord.Unknown, "None")]
    [InlineData("i", "", "153.120", "153.120", "glibc", "None")]
    [InlineData("i", "", "153.120", "153.120", "ICU", "Rebuild")]
    [InlineData("i", "", "153.120", "153.128", "", "Rebuild")]
    [InlineData("b", "C.UTF-8", "1", "1", "glibc", "Check")]
    public void Treat_FollowsTheLibrary(
        string provider,
        string locale,
        string recorded,
        string actual,
        string changed,
        string wanted
    )
    {
        var collation = new Collation(100, "", provider, locale, locale, recorded, actual);
        Assert.Equal(wanted, $"{CollationDecision.Treat(collation, changed == "" ? [] : [changed])}");
    }

    // pg_upgrade has given the copy the target's version.
    [Theory]
    [InlineData("2.41", "2.41", "None")]
    [InlineData("2.36", "2.36", "Rebuild")]
    [InlineData("2.36", "2.41", "Rebuild")]
    [InlineData("", "", "Check")]
    public void Treat_OfACopy_TrustsOnlyTheSource(string recorded, string actual, string wanted)
    {
        var copy = new Collation(100, "", "c", "de_DE", "de_DE", "2.41", "2.41");
        string[] changed = CollationDecision.ChangedByCopy(null, Debian13);
        Assert.Equal(wanted, $"{CollationDecision.Treat(copy, changed, copy with { Recorded = recorded, Actual = actual })}");
    }

    [Fact]
    public void After_KeepsAChangeUntilItIsRepaired()
    {
        LibraryRecord interrupted = Debian12.After(Debian13) with { Rebuilt = ["5/16384"] };

        Assert.Empty(Debian12.After(Debian12).Changed);
        Assert.Equal(["glibc", "ICU", English], interrupted.After(Debian13).Changed);
        Assert.Equal(["5/16384"], interrupted.After(Debian13).Rebuilt);
        Assert.Equal(["glibc", "ICU", English], interrupted.After(Debian12).Changed);
        Assert.Empty(interrupted.After(Debian12).Rebuilt);
        Assert.Equal(interrupted.Changed, CollationDecision.ChangedByCopy(interrupted, Debian13));
    }

    [Fact]
    public void After_RemembersAMissingLocale()
    {
        LibraryRecord without = Debian12.After(
            Debian12 with
            {
                Versions = new() { ["glibc"] = "2.36", ["locale new"] = "c" },
            }
        );

        Assert.Empty(without.Changed);
        Assert.Equal([English], without.After(Record("2.36", "72.1", "b")).Changed);
    }

    [Theory]
    [InlineData("", true, false, "")]
    [InlineData("glibc", false, false, "StandbySortsDifferently")]
    [InlineData("glibc", true, false, "PatroniSortsDifferently")]
    [InlineData("glibc", true, true, "IndexesNotRebuilt")]
    public void Unrepaired_WarnsOrRefuses(string changed, bool hasPatroni, bool isAccepted, string ids) =>
        Assert.Equal(ids, CollationDecision.Unrepaired("1.0", changed == "" ? [] : [changed], hasPatroni, isAccepted).Ids());

    [Fact]
    public void Stale_RefusesOnlyIndexesThatGetClients()
    {
        Assert.Empty(CollationDecision.Stale("1.0", [], isKept: true));
        Assert.Equal("StaleCollationVersion", CollationDecision.Stale("1.0", ["shop"], isKept: false).Ids());
        Assert.Equal("FollowerSortsDifferently", CollationDecision.Stale("1.0", ["shop"], isKept: true).Ids());
    }

    [Fact]
    public void Export_NeedsTheHostsLibraries()
    {
        static string Text(LibraryRecord? guest, LibraryRecord host, bool hasRoot) =>
            string.Concat(CollationDecision.Export("1.0", guest, host, hasRoot, isStandby: false));

        Assert.Equal("", Text(Debian13, Debian13, hasRoot: true));
        Assert.Equal("", Text(null, Debian13, hasRoot: false));
        Assert.Matches("host's glibc, ICU. Upgrade the host.*HostSortsDifferently", Text(Debian13, Debian12, hasRoot: true));
        Assert.Contains("Restart-AppVersion", Text(Debian12, Debian13, hasRoot: false));
        Assert.Contains("Restart-AppVersion", Text(Debian12.After(Debian13), Debian13, hasRoot: false));
        Assert.Equal("StandbySortsDifferently", CollationDecision.Export("1.0", Debian12, Debian13, false, true).Ids());
        Assert.Contains("unrecorded", Text(null, Debian13, hasRoot: true));
    }

    // PostgresqlSortOrderTests provokes these.
    [Fact]
    public void Problems_NameTheirObjects()
    {
        Assert.Contains("Index a in database b", CollationDecision.IndexRebuildFails.Of("a", "b", "c").Message);
        Assert.Contains("2 rows of a in database b", CollationDecision.RowsInWrongPartition.Of(2, "a", "b").Message);
        Assert.Contains("version 1.0 still", CollationDecision.HostLibrariesReplaced.Of("1.0").Message);
        Assert.Contains("[HostLibrariesReplaced]", CollationCheck.EarlierWarning.Of("[HostLibrariesReplaced]").Message);
        Assert.Contains(
            "Invoke-VmGuest db 1.0 -Node NODE -Interactive -Command /bin/psql, -h, /tmp, -p, 5433, -U, admin,",
            CollationDecision.RepairNeedsOperator.Of("glibc", "db", "1.0", "/bin", "/tmp", 5433, "admin").Message
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("{}")]
    [InlineData("""{"Versions":null,"Stamp":1,"Changed":[],"Rebuilt":[],"Opened":[]}""")]
    public void Parse_DamagedRecord_IsNone(string text) => Assert.Null(LibraryRecord.Parse(text));

    [Fact]
    public void Libraries_AreReadFromTheToolsOutput()
    {
        const string Sum = "06575bc77afd03c502a554f0b14916ca";
        string archive = $"  1406   70ab0   1+ {Sum} C.utf8/LC_COLLATE\n   127   71120   1   {Sum}  C.utf8/LC_TIME\n";
        string linked = "\tlibicui18n.so.72 => /my lib/libicui18n.so.72 (0x7f01)\n\tlibcap.so.2 => /lib/libcap.so.2 (0x7f02)\n";

        Assert.Equal([("C.utf8/LC_COLLATE", 0x70ab0, 1406)], Libraries.ParseArchive(archive));
        Assert.Equal(["/my lib/libicui18n.so.72"], Libraries.ParseLinked(linked));
    }

    private static LibraryRecord Record(string glibc, string icu, string digest) =>
        new(
            new()
            {
                ["glibc"] = glibc,
                ["ICU"] = icu,
                [English] = digest,
            },
            0,
            [],
            [],
            []
        );
}
