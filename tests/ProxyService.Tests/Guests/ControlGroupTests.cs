using System.Globalization;
using VersionManager.Guests.Drivers.Namespace;

namespace VersionManager.ProxyService.Tests.Guests;

public sealed class ControlGroupTests : IDisposable
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private readonly string _mounts = Directory.CreateTempSubdirectory("vmgroups").FullName;

    public void Dispose() => Directory.Delete(_mounts, recursive: true);

    [Fact]
    public void Hierarchies_Version2Alone_IsOneAndNoGroupOfAService()
    {
        Add("", "dev-hugepages.mount", "system.slice");
        Assert.Equal([_mounts], ControlGroup.Hierarchies(_mounts));
    }

    [Fact]
    public void Hierarchies_Version1_IsEachThatIsMounted()
    {
        Add("memory", "unified");
        Directory.CreateDirectory(_mounts + "/empty");
        Assert.Equal(
            [_mounts + "/memory", _mounts + "/unified"],
            ControlGroup.Hierarchies(_mounts).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void Hierarchies_HostWithout_AreNone() => Assert.Empty(ControlGroup.Hierarchies(_mounts + "/none"));

    [Fact]
    public async Task Make_WhileAnotherGuestEnds_LeavesOutNoHierarchy()
    {
        string node = $"/vmproxy-test-{Environment.ProcessId}",
            other = node + "/1",
            own = node + "/2";
        ControlGroup.Make(own);
        int hierarchies = Count(own);
        bool isOver = false;
        Task ending = Task.Run(
            async () =>
            {
                while (!Volatile.Read(ref isOver))
                    await ControlGroup.RemoveAsync(other, TimeProvider.System, Cancellation);
            },
            Cancellation
        );
        try
        {
            for (int round = 0; round < 300; round++)
            {
                await ControlGroup.RemoveAsync(own, TimeProvider.System, Cancellation);
                ControlGroup.Make(own);
                Assert.Equal(hierarchies, Count(own));
            }
        }
        finally
        {
            Volatile.Write(ref isOver, true);
            await ending;
            await ControlGroup.RemoveAsync(own, TimeProvider.System, Cancellation);
        }

        static int Count(string group) =>
            ControlGroup.Hierarchies("/sys/fs/cgroup").Count(hierarchy => Directory.Exists(hierarchy + group));
    }

    [Fact]
    public void SetWeight_ScalesTheKernelsDefaults_AndRestoresThem()
    {
        string group = $"/vmproxy-test-{Environment.ProcessId}-weight";
        ControlGroup.Make(group);
        try
        {
            int[] defaults = Read();

            ControlGroup.SetWeight(group, 25);
            int[] lowered = Read();
            ControlGroup.SetWeight(group, 100);

            Assert.NotEmpty(defaults);
            Assert.Equal(defaults.Select(weight => weight / 4), lowered);
            Assert.Equal(defaults, Read());
        }
        finally
        {
            foreach (string hierarchy in ControlGroup.Hierarchies("/sys/fs/cgroup").Where(each => Directory.Exists(each + group)))
                Directory.Delete(hierarchy + group);
        }

        int[] Read() =>
            [
                .. from hierarchy in ControlGroup.Hierarchies("/sys/fs/cgroup")
                from name in (string[])["cpu.weight", "cpu.shares"]
                where File.Exists($"{hierarchy}{group}/{name}")
                select int.Parse(File.ReadAllText($"{hierarchy}{group}/{name}"), CultureInfo.InvariantCulture),
            ];
    }

    [Fact]
    public async Task Below_WhileTheLastGuestEnds_ListsWhatIsLeft()
    {
        string node = $"/vmproxy-test-{Environment.ProcessId}-below";
        Task restarting = Task.Run(
            async () =>
            {
                for (int round = 0; round < 300; round++)
                {
                    ControlGroup.Make(node + "/1");
                    await ControlGroup.RemoveAsync(node + "/1", TimeProvider.System, Cancellation);
                }
            },
            Cancellation
        );
        try
        {
            while (!restarting.IsCompleted)
                Assert.All(ControlGroup.Below(node), group => Assert.Equal(node + "/1", group));
        }
        finally
        {
            await restarting;
        }
        Assert.Empty(ControlGroup.Below(node));
    }

    private void Add(params string[] groups)
    {
        foreach (string group in groups)
            File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_mounts, group)).FullName, "cgroup.procs"), "");
    }
}
