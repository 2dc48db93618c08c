using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Handovers;
using static VersionManager.Recipes.Tests.CheckCases;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlTablespaceTests
{
    private static readonly Disk Own = new("/state/data.tablespaces", "state", 0);
    private static readonly Disk Fast = new("/fast/copies", "fast", 1100);
    private static readonly ServerDisks Target = new(Own, [Own, Fast], [On("slow", "kept")]);

    [Theory]
    [InlineData("fast", "new", "Physical", false, "/fast/copies")]
    [InlineData("data", "new", "Logical", false, "/state/data.tablespaces")]
    [InlineData("state", "new", "Logical", false, "/state/data.tablespaces")]
    [InlineData("slow", "new", "Logical", false, null)]
    [InlineData("slow", "new", "Physical", true, "/state/data.tablespaces")]
    [InlineData("fast", "kept", "Logical", false, "/slow/kept")]
    [InlineData("fast", "kept", "Physical", false, "/fast/copies")]
    public void Tablespace_StaysOnItsFileSystem(string device, string name, string method, bool isShadow, string? folder)
    {
        TablespaceDecision decision = new(Source(On(device, name)), Target, Enum.Parse<CopyMethod>(method), isShadow);

        Assert.Equal(folder, Assert.Single(decision.Placements).Disk?.Path);
        Expect(folder is null ? "NoTablespaceFolder" : "", decision.Findings(hasStandbys: isShadow));
    }

    [Fact]
    public void Space_IsSummedForEachFileSystem()
    {
        Expect("", Decide(On("fast", "a"), On("data", "b")).Findings(hasStandbys: false));
        Assert.Equal(1000, Decide(On("fast", "a"), On("data", "b")).BytesElsewhere);
        Expect("NoSpaceForTablespace", Decide(On("fast", "a"), On("fast", "b") with { Bytes = 1 }).Findings(hasStandbys: false));
    }

    [Fact]
    public void Tablespace_WithStandbysOrWithoutFolder_IsRefused()
    {
        Expect("UnsupportedTablespace", Decide(On("fast", "a")).Findings(hasStandbys: true));
        Expect("UnsupportedTablespace", Decide(On("data", "a") with { Location = "pg_tblspc/1" }).Findings(hasStandbys: false));
        Expect("UnsupportedTablespace", Decide(On("data", "a") with { Disk = null }).Findings(hasStandbys: false));
    }

    [Theory]
    [InlineData("/state/data.tablespaces/1", "/host/data.tablespaces/1")]
    [InlineData("/state/shared/1", null)]
    [InlineData("/state2/1", null)]
    public void Export_MovesOnlyWhatIsInTheStateFolder(string folder, string? moved) =>
        Assert.Equal(moved, TablespaceExport.Moved(folder, "/state", "/host", ["/state/shared"]));

    [Theory]
    [InlineData("/state/a", "/state", false, "")]
    [InlineData("/state/a", null, false, "HiddenTablespace")]
    [InlineData("/state/shared/a", "/state", false, "HiddenTablespace")]
    [InlineData("/state/shared/a", "/state", true, "")]
    public void Export_NeedsEveryFolderOnTheHost(string folder, string? state, bool isOnHost, string ids) =>
        Expect(ids, TablespaceExport.Judge(folder, state, ["/state/shared"], isOnHost));

    [Fact]
    public void Leftovers_AreNamed()
    {
        Expect("", TablespaceDecision.Leftovers([]));
        Expect("OtherVersionsTablespaces", TablespaceDecision.Leftovers(["/fast/a", "/fast/b"]));
    }

    private static Tablespace On(string device, string name) =>
        new(1, name, $"/{device}/{name}", 1000, new($"/{device}/{name}", device, 1100));

    private static ServerDisks Source(params List<Tablespace> tablespaces) => new(new(".", "data", 0), [], tablespaces);

    private static TablespaceDecision Decide(params List<Tablespace> tablespaces) =>
        new(Source(tablespaces), Target, CopyMethod.Physical, isShadow: false);
}
