using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Units;
using VersionManager.Kernel.Processes;
using VersionManager.ProxyService.Folders;

namespace VersionManager.ProxyService.Handovers;

/// <summary>What systemd says about a unit.</summary>
/// <param name="Properties">The lines of <c>systemctl show</c>, by name.</param>
internal sealed partial record UnitStatus(ILookup<string, string> Properties)
{
    private static readonly string[] Restrictions = ["Transient", "RefuseManualStart", "RefuseManualStop"];

    /// <summary>Its full name, also if it was named by an alias.</summary>
    public string Id => this["Id"];

    public string State => this["ActiveState"];

    /// <summary>Whether it has not become active since its last start.</summary>
    public bool HasUnfinishedStart =>
        State is "activating" or "deactivating"
        && long.TryParse(this["ActiveEnterTimestampMonotonic"], out long active)
        && long.TryParse(this["InactiveExitTimestampMonotonic"], out long started)
        && active < started;

    /// <summary>The assignments in its <see cref="Files"/>.</summary>
    public IReadOnlyList<UnitDirective> Directives { get; init; } = [];

    /// <summary>Its file and drop-ins, in the order in which they apply.</summary>
    public IEnumerable<string> Files => [this["FragmentPath"], .. Words(this["DropInPaths"])];

    /// <summary>Splits a list that systemctl shows. It quotes a word that has special characters.</summary>
    public static IEnumerable<string> Words(string shown) =>
        from Match word in Word().Matches(shown)
        select word.Groups[1].Success ? Escape().Replace(word.Groups[1].Value, Unescape) : word.Value;

    public static UnitStatus Parse(string shown) =>
        new(shown.Split('\n').Select(line => line.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[^1]));

    /// <summary>The outermost service whose control group has a process; null for none, or if the process has exited.</summary>
    public static string? ServiceOf(int process)
    {
        try
        {
            return File.ReadAllText(FormattableString.Invariant($"/proc/{process}/cgroup"))
                .Split('/', '\n')
                .FirstOrDefault(name => name.EndsWith(".service", StringComparison.Ordinal));
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>The property that keeps systemctl from stopping the unit and starting it again; null for none.</summary>
    public string? FindRestartObstacle() =>
        this["LoadState"] != "loaded" ? $"LoadState={this["LoadState"]}"
        : Restrictions.FirstOrDefault(name => this[name] == "yes") is { } restriction ? $"{restriction}=yes"
        : null;

    /// <summary>Whether its stop is known to need no connection to the server with this process id.</summary>
    public bool StopsBySignal(int? server) =>
        this["MainPID"] == $"{server}"
        && Properties["ExecStop"].All(command => command == "" || SignalCommand().IsMatch(command));

    /// <summary>Describes a process of another unit that uses one of the state folders; null for none.</summary>
    public static string? FindOtherUser(List<UnitStatus> own, IEnumerable<FolderGrant> grants) =>
        grants
            .Where(grant => grant.Kind == FolderKind.State)
            .Select(grant =>
                FolderUsers.Find(HostPaths.Resolve(grant), process => own.Exists(unit => unit.Id == ServiceOf(process)))
            )
            .FirstOrDefault(user => user is not null);

    /// <summary>A property's first value; empty if it has none.</summary>
    public string this[string name] => Properties[name].FirstOrDefault("");

    private static string Unescape(Match escape)
    {
        string code = escape.Groups[1].Value;
        if (code.Length == 3)
            return $"{(char)Convert.ToInt32(code, 8)}";
        return "abfnrtv".IndexOf(code[0]) is >= 0 and var index ? $"{"\a\b\f\n\r\t\v"[index]}" : code;
    }

    [GeneratedRegex(@"""((?:\\.|[^""\\])*)""|[^ ]+")]
    private static partial Regex Word();

    [GeneratedRegex(@"\\([0-7]{3}|.)")]
    private static partial Regex Escape();

    [GeneratedRegex(@"^\{ path=(\S*/)?(kill|pg_ctl|pg_ctlcluster) ;")]
    private static partial Regex SignalCommand();
}
