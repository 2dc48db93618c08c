using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Deployments;

namespace VersionManager.Fleet.Tests.Deployments;

/// <summary>
/// Two checkouts deploy a site with uploads. Runs are refused or cancelled, hosts are added, and the file moves its folders and
/// its worker. tests/Pester/DataSafety/Deployment/Site.ps1 has such sequences on real nodes.
/// </summary>
public sealed class CheckoutSequenceTests
{
    private const string Uploads = "/up";

    private readonly ModelDeployment _model = new();
    private readonly LocalRelease?[] _checkouts = [null, null];
    private Random _random = new(0);
    private int _counter = 2;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 200)];

    private IEnumerable<ModelHost> Serving => _model.Hosts.Where(host => host.Active is not null);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Site_AfterAnyRun_HasItsUploadsAndOnlyNamedVersions(int seed)
    {
        _random = new Random(seed);
        _model.File = _model.File with { Release = _model.File.Release with { Shared = [Uploads], Worker = ["cron"] } };
        await _model.RunAsync();
        for (int round = 0; round < 20; round++)
        {
            Upload();
            Edit();
            int checkout = _random.Next(2);
            await (_random.Next(2) == 0 ? DeployAsync(checkout) : ApplyAsync(checkout));
            Assert.All(Serving, host => Assert.All(host.Files.Values, folder => Assert.Equal(FolderOf(host), folder)));
        }
    }

    private static string FolderOf(ModelHost host) => host.Mounts[host.Active!][Uploads];

    private void Upload()
    {
        foreach (ModelHost host in Serving)
            host.Files[$"file {++_counter}"] = FolderOf(host);
    }

    private void Edit()
    {
        DesiredState file = _model.File with { Folders = new Dictionary<string, string>() };
        _model.File = _random.Next(6) switch
        {
            0 => file with { Hosts = [.. file.Hosts.Union([$"n{_random.Next(1, 6)}"])] },
            1 => file with { WorkerHost = file.Hosts[_random.Next(file.Hosts.Count)] },
            2 => file with { Folders = new Dictionary<string, string> { [Uploads] = "/srv/elsewhere" } },
            3 => file with
            {
                Settings = new() { ["KEY"] = new($"{++_counter}", IsSecret: true) },
                ReplacedSecrets = ["KEY"],
            },
            _ => file with { ReplacedSecrets = [] },
        };
    }

    // With -Version and -ReplaceRollout. Some releases lack the volume, and some runs are refused for another reason.
    private async Task DeployAsync(int checkout)
    {
        var version = new Version(++_counter, 0);
        _checkouts[checkout] = new(version, IsUnfinished: true, IsIntact: true);
        Use(version, isFromNodes: false, _random.Next(5) == 0 ? null : [Uploads]);
        bool isOpen = _model.Latest is { IsOpen: true };
        DeploymentPlan shown = DeploymentPlanner.Plan(_model.File, isOpen ? _model.Observe().AfterRollback() : _model.Observe());
        if (shown.Problems.Count > 0 || _random.Next(4) == 0)
            return;
        if (isOpen)
            _model.Abort();
        if (await TryRunAsync(_random.Next(3) == 0 ? _random.Next(12) : int.MaxValue))
        {
            _checkouts[checkout] = _checkouts[checkout]! with { IsUnfinished = false };
            Assert.All(_model.File.Hosts, name => Assert.Equal(version, _model[name].Active));
        }
    }

    // Without -Version, after Undo-AppUpgrade has closed any open rollout.
    private async Task ApplyAsync(int checkout)
    {
        if (_model.Latest is { IsOpen: true })
            _model.Abort();
        Version active = Serving.Max(host => host.Active)!;
        LocalRelease? local = _checkouts[checkout];
        NodeState? source = ReleaseChoice.FindSource(local, _model.Observe(), _model.File.ReplacedSecrets.Count > 0);
        Use(source?.Snapshot.Active ?? local!.Version, source is not null, [Uploads]);

        Assert.Equal(active, _model.File.Release.Version);
        if (_model.Plan().Problems is [] && await TryRunAsync(int.MaxValue))
            Assert.All(_model.File.Hosts, name => Assert.Equal(active, _model[name].Active));
    }

    private void Use(Version version, bool isFromNodes, string[]? shared) =>
        _model.File = _model.File with
        {
            Release = _model.File.Release with { Version = version, Shared = shared },
            IsFromNodes = isFromNodes,
        };

    private async Task<bool> TryRunAsync(int changesLeft)
    {
        _model.BeforeChange = () => new CancellationToken(changesLeft-- <= 0).ThrowIfCancellationRequested();
        try
        {
            Assert.True(await _model.RunAsync() is null or { State: RolloutState.Completed });
        }
        catch (OperationCanceledException)
        {
            return false;
        }
        Assert.All(Serving, host => Assert.Equal(_model.File.RunsWorkerOn(host.Name), host.RunsWorker));
        return true;
    }
}
