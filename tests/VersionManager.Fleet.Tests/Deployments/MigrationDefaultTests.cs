using System.Text;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Building;
using VersionManager.Fleet.Deployments;

namespace VersionManager.Fleet.Tests.Deployments;

/// <summary>The canned daemons are too old to migrate once, and run 2.0.</summary>
public sealed class MigrationDefaultTests(CannedFleet fleet) : IClassFixture<CannedFleet>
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
        Assert.Empty(fleet.Output.Warnings);
    }

    [Fact]
    public async Task Hook_ThatRunsOnEveryNode_HasAWarning()
    {
        fleet.Reset();

        Assert.False((await MakeAsync(Web with { State = ["/data"] })).MigratesOnce());
        Assert.False((await MakeAsync(Web with { Version = new(3, 0) }, fleet.Nodes)).MigratesOnce());
        Assert.Matches("state folders.*n1, n2 are too old", string.Concat(fleet.Output.Warnings));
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

    private async Task<ReleaseManifest> MakeAsync(ReleaseRequest request, params NodeReference[] nodes)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("vm-release-");
        try
        {
            File.WriteAllText(Path.Combine(folder.FullName, "page"), "");
            var maker = new ReleaseMaker(
                await MigrationDefault.ApplyAsync(request, nodes, fleet.Work),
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
