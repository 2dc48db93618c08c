using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Tests.State;

/// <summary>The conversion at the daemon's start can be interrupted, and undone by <c>Install-VmNode</c>.</summary>
public sealed class StateConversionTests
{
    private const string Versions = "state/versions.json";

    public static TheoryData<string> Releases => StoredFiles.Releases;

    [Theory, MemberData(nameof(Releases))]
    public async Task Start_AfterAPowerCutDuringTheWrite_ConvertsEveryState(string release)
    {
        using var files = new StoredFiles(release);
        VersionView stored = Load(files);
        File.WriteAllText(files[Versions + ".new"], """{"format":3,"versions":[{"appl""");

        NodeHarness node = await NodeHarness.StartAsync(files.Root, new FakeGuestHost());
        await node.StopAsync();

        Assert.Equal(VersionsFile.Format, JsonElement.Parse(File.ReadAllText(files[Versions])).GetProperty("format").GetInt32());
        VersionView converted = Load(files);
        Assert.All(stored.States, state => Assert.Equal(state.Value.GetType(), converted.StateOf(state.Key).GetType()));
        Assert.Equal(stored.TrafficOf("store").Active, converted.TrafficOf("store").Active);
    }

    [Fact]
    public async Task Start_WhereTheWriteFails_KeepsTheOldFileAndServesFromMemory()
    {
        using var files = new StoredFiles("904ad65");
        string stored = File.ReadAllText(files[Versions]);
        Directory.CreateDirectory(files[Versions + ".new"]);

        await using NodeHarness node = await NodeHarness.StartAsync(files.Root, new FakeGuestHost());

        Assert.Equal(stored, File.ReadAllText(files[Versions]));
        Assert.Contains("versions.json", node.Data.Health.Problem, StringComparison.Ordinal);
        Assert.IsType<VersionState.Obsolete>(node.Get<VersionTable>().View.StateOf(new ReleaseKey("store", new Version(1, 0))));
    }

    [Theory, MemberData(nameof(Releases))]
    public async Task Start_ReplacesOnlyFilesThatAFailedInstallationRestores(string release)
    {
        using var files = new StoredFiles(release);
        Dictionary<string, string> others = files
            .Names.Where(name => Path.GetDirectoryName(name) != "state" || Path.GetExtension(name) != ".json")
            .ToDictionary(name => files[name], name => File.ReadAllText(files[name]));

        NodeHarness node = await NodeHarness.StartAsync(files.Root, new FakeGuestHost());
        await node.StopAsync();

        Assert.NotEmpty(others);
        // The event journal grows.
        Assert.All(others, file => Assert.StartsWith(file.Value, File.ReadAllText(file.Key), StringComparison.Ordinal));
    }

    private static VersionView Load(StoredFiles files) =>
        new VersionsFile(new DataFolder(files.DataFolder), TimeProvider.System).Load();
}
