using System.Text;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Building;
using VersionManager.Fleet.Deployments;

namespace VersionManager.Fleet.Tests.Deployments;

/// <summary>The canned daemons run 2.0.</summary>
public sealed class ReleaseDefaultsTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    private static readonly ReleaseRequest Web = new()
    {
        Application = "web",
        Version = new(2, 0),
        Start = ["/bin/true"],
        Strategy = ReleaseStrategy.Single,
        Hooks = new() { Migrate = ["/bin/true"] },
    };

    [Fact]
    public async Task Hook_WithoutAnExplicitStart_RunsOnce()
    {
        fleet.Reset();

        Assert.True((await MakeAsync(Web)).MigratesOnce());
        Assert.False((await MakeAsync(Web with { MigrationStart = MigrationStart.Automatic })).MigratesOnce());
        Assert.True((await MakeAsync(Web with { Version = new(3, 0) }, fleet.Nodes)).MigratesOnce());
        Assert.Empty(fleet.Output.Warnings);
    }

    [Fact]
    public async Task Hook_ThatRunsOnEveryNode_HasAWarning()
    {
        fleet.Reset();

        Assert.False((await MakeAsync(Web with { State = ["/data"] })).MigratesOnce());
        Assert.Matches("state folders", string.Concat(fleet.Output.Warnings));
    }

    [Theory]
    [InlineData(MigrationStart.Automatic)]
    [InlineData(MigrationStart.Once)]
    public async Task Release_ThatRunsAlready_StaysTheSame(MigrationStart start)
    {
        fleet.Reset();
        byte[] running = ReleaseManifestWriter.Write(await MakeAsync(Web with { MigrationStart = start }));
        fleet[0].On("GET /v1/releases/web/2.0", Encoding.UTF8.GetString(running));

        Assert.Equal(running, ReleaseManifestWriter.Write(await MakeAsync(Web, fleet.Nodes[0])));
        Assert.Empty(fleet.Output.Warnings);
    }

    [Fact]
    public async Task State_ThatIsShared_MigratesOnceAndGetsAMountPoint()
    {
        fleet.Reset();

        ReleaseManifest release = await MakeAsync(
            Web with
            {
                State = ["./files/up/", "/app/files/up/small"],
                SharedState = true,
            }
        );

        Assert.True(release.MigratesOnce());
        Assert.Equal(["/app/files/up"], release.Shared!);
        Assert.Equal(["files/up"], release.EmptyFolders);
        Assert.False(release.OwnsData());
    }

    [Theory]
    [InlineData("volume", true)]
    [InlineData("volume, nodes own state", null)]
    [InlineData("volume, nodes own state, no hook", true)]
    [InlineData("volume, automatic, keeps", false)]
    [InlineData("state", false)]
    [InlineData("state, keeps", true)]
    [InlineData("state, once", true)]
    [InlineData("state, no hook", true)]
    public void SharesState_UnlessTheHookMayCopyIt(string words, bool? expected)
    {
        ReleaseRequest request = Web with
        {
            State = words.StartsWith("state", StringComparison.Ordinal) ? ["/data"] : null,
            Hooks = words.Contains("no hook") ? new() : Web.Hooks,
            MigrationStart =
                words.Contains("once") ? MigrationStart.Once
                : words.Contains("automatic") ? MigrationStart.Automatic
                : null,
        };

        Assert.Equal(expected, ReleaseDefaults.SharesState(request, words.Contains("keeps"), words.Contains("nodes own")));
    }

    private async Task<ReleaseManifest> MakeAsync(ReleaseRequest request, params NodeReference[] nodes)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("vm-release-");
        try
        {
            File.WriteAllText(Path.Combine(folder.FullName, "page"), "");
            var maker = new ReleaseMaker(
                await ReleaseDefaults.ApplyAsync(request, keepsVersions: false, nodes, fleet.Work),
                folder.FullName,
                CancellationToken.None
            )
            {
                Resolve = path => path,
                Progress = (_, _) => { },
                Warn = fleet.Output.WriteWarning,
                Verbose = _ => { },
            };
            return maker.Make()!.Manifest;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
