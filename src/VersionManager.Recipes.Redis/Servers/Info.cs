using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Servers;

/// <summary>The response to INFO or CLUSTER INFO.</summary>
internal sealed record Info(string Text)
{
    /// <summary>Redis 8 comes with these. Their keys are found by type.</summary>
    public static readonly string[] BundledModules = ["bf", "ReJSON", "search", "timeseries"];

    public bool IsPrimary => this["role"] == "master";

    public bool IsLinked => this["master_link_status"] == "up";

    public bool IsLoading => Has("loading") || Has("async_loading");

    public bool IsValkey => this["server_name"] == "valkey";

    public string Release => this[IsValkey ? "valkey_version" : "redis_version"];

    /// <summary>702 for 7.2.x.</summary>
    public long Series =>
        Release.Split('.') is [string major, string minor, ..] ? 100 * Words.Number(major) + Words.Number(minor) : 0;

    public IEnumerable<string> Modules => After("module:").Select(line => Parts(line)["name"]).Where(name => name != "lua");

    /// <summary>Each has an ip, a port and a state.</summary>
    public IEnumerable<Info> Replicas => Numbered("slave").Select(line => line.Parts);

    /// <summary>Those that have keys.</summary>
    public IEnumerable<(int Number, Info Parts)> Databases => Numbered("db");

    /// <summary>A rough time for a logical copy: 100,000 keys or 20 MB per second.</summary>
    public long CopyMilliseconds => Number("used_memory_dataset") / 20000 + Databases.Sum(db => db.Parts.Number("keys")) / 100;

    /// <summary>A rough time for saving and loading the data: 50 MB per second.</summary>
    public double RestartSeconds => Number("used_memory") / 50e6;

    /// <summary>Empty if absent.</summary>
    public string this[string name] => After($"{name}:").LastOrDefault() ?? "";

    public long Number(string name) => Words.Number(this[name]);

    public bool Has(string name) => Number(name) != 0;

    /// <summary>For the section commandstats.</summary>
    public long SuccessfulCalls(string command)
    {
        Info counts = Parts(this[$"cmdstat_{command}"]);
        return counts.Number("calls") - counts.Number("failed_calls");
    }

    private static Info Parts(string line) => new(line.Replace(",", "\r\n").Replace('=', ':'));

    private IEnumerable<(int Number, Info Parts)> Numbered(string prefix) =>
        from line in After(prefix)
        where line is [>= '0' and <= '9', ..]
        let parts = line.Split(':', 2)
        select ((int)Words.Number(parts[0]), Parts(parts[^1]));

    // The rest of each line with this start. A hook needs few of the hundreds of lines.
    private IEnumerable<string> After(string start)
    {
        for (int at = 0; (at = Text.IndexOf(start, at, StringComparison.Ordinal)) >= 0; at++)
        {
            if (at == 0 || Text[at - 1] == '\n')
                yield return Text[
                    (at + start.Length)..(Text.IndexOf('\r', at + start.Length) is >= 0 and int end ? end : Text.Length)
                ];
        }
    }
}
