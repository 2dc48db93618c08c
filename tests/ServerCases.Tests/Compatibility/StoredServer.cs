using System.Collections.Immutable;
using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Compatibility;

/// <summary>A server whose version 1.0 has the data folder that an earlier release stored in <c>tests/StoredFiles</c>.</summary>
/// <param name="release">The commit of that release.</param>
/// <param name="recipe">The recipe's name.</param>
public sealed class StoredServer(string release, string recipe) : IAsyncDisposable
{
    // As in client.sh.
    private const string Password = "stored-example";

    private readonly string _stored = Checkout.PathOf($"tests/StoredFiles/{release}-recipes/{recipe}");
    private readonly string _folder = Directory.CreateTempSubdirectory("vm-stored-").FullName;
    private readonly Application _application = new();
    private readonly List<string> _marks = [];
    private ImmutableDictionary<string, string> _files = [];

    /// <summary>Starts the stored data with the recipe that was stored with it.</summary>
    /// <param name="programFolder">The folder of that release's vmrecipe, if it has one.</param>
    public Task StartReleasedRecipeAsync(string? programFolder = null)
    {
        Unpack();
        var released = Release.FromManifest("1.0", $"{_folder}/recipe", $"{_folder}/release.json");
        return StartAsync(released with { ProgramFolder = programFolder });
    }

    public Task StartCurrentRecipeAsync()
    {
        Unpack();
        return StartAsync(Current("1.0"));
    }

    public async Task AssertSwitchesAsync()
    {
        await _application.StartAsync(Configure(Current("2.0")));
        // In 0.2.0, the etcd recipe records no settings, and that of PostgreSQL does not block an inactive version's writes.
        if (release == "5edadbf")
            _application.Settings["ACCEPT_FINDINGS"] =
                "UnrecordedSettings,VersionNotFenced" + (recipe == "etcd" ? ",NoRollback" : "");
        await _application.SwitchAsync("2.0");
        // The daemon runs this hook after a switch. Not every earlier recipe can follow, so its report does not matter.
        await _application.FollowAsync();
        await AssertServedAsync("switched");
    }

    public async Task AssertRefusesRollbackAsync()
    {
        await _application.StartAsync(_application["1.0"]);
        Output check = await _application.CheckAsync("1.0");
        Assert.NotEqual(0, check.ExitCode);
        Assert.Contains("[TargetRecipeTooOld]", check.LastLine);
        await AssertServedAsync("refused");
    }

    /// <summary>Switches to the current recipe and back. The stored version crashes while stale, and at the end.</summary>
    public async Task AssertSwitchesAndRollsBackAsync()
    {
        await AssertSwitchesAsync();

        await _application.StartAsync(_application["1.0"]);
        await _application.SwitchAsync("1.0");
        await AssertServedAsync("returned");

        await _application.StartAsync(_application["1.0"]);
        await AssertServedAsync("restarted");
    }

    /// <summary>Writes a mark, and then reads the stored data and every mark so far.</summary>
    public async Task AssertServedAsync(string mark)
    {
        await RunClientAsync("mark", mark);
        _marks.Add(mark);
        Assert.Equal(_marks, await RunClientAsync("marks"));
        Assert.Equal(File.ReadLines($"{_stored}.txt").Where(line => line != ""), await RunClientAsync("read"));
    }

    public async ValueTask DisposeAsync()
    {
        await _application.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private void Unpack()
    {
        Tool.Run("tar", "-xf", $"{_stored}.tar.xz", "-C", _folder, "--strip-components=1", "release");
        _files = Directory
            .GetFiles(_folder)
            .Where(path => Path.GetFileName(path) != "release.json")
            .ToImmutableDictionary(path => Path.GetFileName(path), File.ReadAllText);
    }

    // The client uses the node's address, at which the earlier recipes listened by default.
    private Release Current(string version) =>
        recipe switch
        {
            "etcd" => Release.Of(recipe, version).WithVariable("ETCD_LISTEN_CLIENT_URLS", "http://0.0.0.0:2379"),
            "postgresql" => Release.Of(recipe, version).WithVariable("POSTGRES_NODE_CONFIG", "listen_addresses = '*'"),
            _ => Release.Of(recipe, version),
        };

    private Release Configure(Release version) =>
        (recipe == "mysql" ? version.WithVariable("MYSQL_BIN", Servers.FromConda("mysql=8.0")) : version) with
        {
            Files = _files,
        };

    private async Task StartAsync(Release version)
    {
        (string name, string value) = recipe switch
        {
            "etcd" => ("ETCD_MEMBERS", _application.Members),
            "mysql" => ("MYSQL_ROOT_PASSWORD", Password),
            "postgresql" => ("POSTGRES_PASSWORD", Password),
            _ => ("REDIS_PASSWORD", Password),
        };
        _application.Settings[name] = value;
        Guest guest = _application.Add(Configure(version))[0];
        string state = guest.Node.StateFolder("1.0");
        Tool.Run("tar", "-xf", $"{_stored}.tar.xz", "-C", $"{state}/../..", "state");
        Tool.Run("chown", "-R", $"{version.User}:", state);
        await _application.StartAsync(guest);
        if (recipe == "etcd")
            await UpdatePeerAddressAsync(guest);
    }

    // The data has the address of the testbed that it was recorded on.
    private static async Task UpdatePeerAddressAsync(Guest guest)
    {
        string[] client = ["etcdctl", $"--endpoints={guest.Node.Address}:2379", "--command-timeout=30s", "member"];
        string member = (await guest.RunAsync([.. client, "list"]))[0].Split(',')[0];
        await guest.RunAsync([.. client, "update", member, $"--peer-urls=http://{guest.Node.Address}:2380"]);
    }

    private Task<string[]> RunClientAsync(params string[] action) =>
        _application.Active.RunAsync(["/run/tests/StoredFiles/client.sh", recipe, _application.Active.Node.Address, .. action]);
}
