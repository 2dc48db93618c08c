using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Redis;

/// <summary>Runs the cases with redis-cli, each in a database of its own. Any case may also use database 0.</summary>
/// <param name="older">The server of 1.0.</param>
/// <param name="newer">The server of 2.0.</param>
/// <param name="isLogicalForward">Whether the upgrade must be a logical copy.</param>
/// <param name="isLogicalBack">Whether the rollback must be one.</param>
public abstract class RedisBatch(RedisBuild older, RedisBuild newer, bool isLogicalForward, bool isLogicalBack) : CaseBatch
{
    private const string Databases = "databases 64";

    private ServerCase[] _cases = [];

    public override string Recipe => "redis";

    protected override Release Older => RedisReleases.ReleaseOf(older, Databases);

    protected override Release Newer => RedisReleases.ReleaseOf(newer, Databases) with { Version = "2.0" };

    protected override async Task<Output> RunScriptAsync(Guest guest, ServerCase owner, string path)
    {
        IEnumerable<string> commands = File.ReadLines(guest.PathOf(path)).Where(line => line is not ("" or ['#', ..]));
        Output output = await guest.RunCliAsync(["--csv", "-n", $"{DatabaseOf(owner)}"], commands);
        // redis-cli exits with 0 even if a command from its input has failed.
        string[] errors = ["ERROR,\"", "Error: ", "Could not connect", "Invalid argument"];
        return errors.Any(output.Text.Contains) ? output with { ExitCode = 1 } : output;
    }

    protected override Task CreateAsync(Guest guest, ServerCase[] cases)
    {
        _cases = cases;
        return Task.CompletedTask;
    }

    protected override Task DropAsync(Guest guest, ServerCase[] cases) =>
        guest.SendAsync([.. cases.SelectMany(each => (string[])[$"SELECT {DatabaseOf(each)}", "FLUSHDB"])]);

    protected override async Task CheckSwitchAsync(Cutover cutover)
    {
        bool isLogical = cutover.IsForward ? isLogicalForward : isLogicalBack;
        Assert.StartsWith(isLogical ? "Logical copy to" : "Replicates to", cutover["check"].LastLine, StringComparison.Ordinal);
        // A second snapshot would hide a fault in replaying the writes of 'during'.
        if (isLogical)
            Assert.StartsWith("calls=1,", await cutover.Target.InfoAsync("cmdstat_flushall"), StringComparison.Ordinal);
    }

    private int DatabaseOf(ServerCase owner) => Array.IndexOf(_cases, owner) + 1;
}
