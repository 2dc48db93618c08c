using System.Net;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Versions;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Tests.Versions;

/// <summary>What nodes say of their applications is remembered, within limits.</summary>
public sealed class FleetWritesTests : IDisposable
{
    private const int Nodes = 500;

    private readonly string _root = Directory.CreateTempSubdirectory("vmproxy-test-").FullName;
    private readonly FleetWrites _fleet;

    public FleetWritesTests() =>
        _fleet = new FleetWrites(new VersionTable(new DataFolder(_root).Create(), TimeProvider.System), TimeProvider.System);

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Hear_OfManyApplicationsOnALargeFleet_RemembersAll()
    {
        string[] applications = [.. Enumerable.Range(0, 20).Select(number => $"store{number}")];
        foreach (string application in applications)
            Hear(application, Nodes);
        Assert.All(applications, application => Assert.Equal(Nodes, _fleet.NodesOf(application).Count()));
    }

    [Fact]
    public void Hear_OfEndlessNodes_RemembersSomeOfThem()
    {
        Hear("store", 5000);
        Assert.Equal(4096, _fleet.NodesOf("store").Count());
    }

    private void Hear(string application, int nodes)
    {
        for (int i = 0; i < nodes; i++)
            _fleet.Hear(new IPAddress([10, 0, (byte)(i >> 8), (byte)i]), application, new MarkMessage(1, []) { Written = 1 });
    }
}
