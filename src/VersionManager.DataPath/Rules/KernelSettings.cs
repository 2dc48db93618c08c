using System.ComponentModel;
using System.Text;
using VersionManager.Kernel.Tools;
using VersionManager.Storage;

namespace VersionManager.DataPath.Rules;

/// <summary>The kernel settings that guests' flows need, and those of before, which come back when the daemon is taken off the
/// node.</summary>
/// <remarks>
/// Each interface forwards, but <c>net.ipv4.ip_forward</c> stays the host's own: by it the rules know whether the host routes for
/// others. Where another program turns it on, such as a container engine, the rules let the host's own traffic pass.
/// </remarks>
/// <param name="tools">Knows the node's network namespace.</param>
/// <param name="record">The file that remembers the settings of before until the host restarts; null where nobody asks for them
/// back.</param>
internal sealed class KernelSettings(ToolRunner tools, string? record)
{
    private const string Interfaces = "net/ipv4/conf",
        Forwarding = "forwarding",
        HostForwards = $"{Interfaces}/all/{Forwarding}",
        Default = $"{Interfaces}/default/{Forwarding}";

    private readonly Dictionary<string, string> _wanted = new(StringComparer.Ordinal)
    {
        // The kernel takes the stricter of this and the interface's own: guests' links need theirs to count.
        ["net/ipv4/conf/all/rp_filter"] = "0",
        // What is forwarded would be dropped where a socket has its addresses and ports: the kernel carries a flow, and the
        // proxy's socket of an earlier one waits for stragglers.
        ["net/ipv4/tcp_early_demux"] = "0",
        // A drain tells pooled connections by their age. Without it, it has to watch them for a second.
        ["net/netfilter/nf_conntrack_timestamp"] = "1",
        // The kernel chooses no label for programs of the host that stands for a version.
        ["net/ipv6/flowlabel_state_ranges"] = "1",
    };

    /// <summary>Whether the host routes for others, when the settings were last read.</summary>
    public bool HostRoutes { get; private set; }

    /// <summary>Sets what differs.</summary>
    /// <exception cref="Win32Exception">The kernel refused.</exception>
    public void Set()
    {
        IReadOnlyDictionary<string, string> changed = FindChanged();
        if (changed.Count == 0)
            return;
        Remember(changed);
        Write(changed.Keys.Select(key => (key, WantedOf(key)!)));
    }

    /// <summary>The settings that differ, each as operators know it.</summary>
    public IEnumerable<string> FindDamage() =>
        FindChanged().Keys.Select(key => $"the setting {key.Replace('/', '.')}={WantedOf(key)}");

    /// <summary>Puts the settings of before back.</summary>
    /// <exception cref="Win32Exception">The kernel refused.</exception>
    public void Restore()
    {
        if (record is null || !File.Exists(record))
            return;
        Dictionary<string, string> before = Remembered();
        IReadOnlyDictionary<string, string> now = Read();
        Write(
            from key in now.Keys
            where key != HostForwards && !(HostRoutes && IsForwarding(key))
            // Interfaces that came later began with the default of then.
            let value = before.GetValueOrDefault(key) ?? (IsForwarding(key) ? before.GetValueOrDefault(Default) : null)
            where value is not null
            select (key, value)
        );
        File.Delete(record);
    }

    private static bool IsForwarding(string key) =>
        key.StartsWith(Interfaces, StringComparison.Ordinal) && key.EndsWith('/' + Forwarding, StringComparison.Ordinal);

    private string? WantedOf(string key) =>
        _wanted.GetValueOrDefault(key) ?? (IsForwarding(key) && key != HostForwards ? "1" : null);

    private Dictionary<string, string> FindChanged() =>
        Read().Where(setting => WantedOf(setting.Key) is { } wanted && wanted != setting.Value).ToDictionary();

    private Dictionary<string, string> Read()
    {
        Dictionary<string, string> settings = tools.Inside(() =>
            (
                from key in _wanted.Keys.Concat(SystemSettings.OfInterfaces(Interfaces, Forwarding))
                let value = SystemSettings.Read(key)
                where value is not null
                select (key, value)
            ).ToDictionary(StringComparer.Ordinal)
        );
        HostRoutes = settings[HostForwards] == "1";
        return settings;
    }

    private void Write(IEnumerable<(string Key, string Value)> settings) =>
        tools.Inside(() =>
        {
            foreach ((string key, string value) in settings)
                SystemSettings.Write(key, value);
            return true;
        });

    private void Remember(IReadOnlyDictionary<string, string> changed)
    {
        if (record is null)
            return;
        // What is there already is of before the daemon; what it finds changed now another program did.
        Dictionary<string, string> before = Remembered();
        IEnumerable<KeyValuePair<string, string>> all = before.Concat(changed.Where(setting => !before.ContainsKey(setting.Key)));
        AtomicFile.Write(
            record,
            Encoding.UTF8.GetBytes(string.Concat(all.Select(setting => $"{setting.Key} = {setting.Value}\n")))
        );
    }

    // As sysctl(8) reads them too.
    private Dictionary<string, string> Remembered() =>
        File.Exists(record)
            ? File.ReadLines(record)
                .Select(line => line.Split(" = "))
                .ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal)
            : new Dictionary<string, string>();
}
