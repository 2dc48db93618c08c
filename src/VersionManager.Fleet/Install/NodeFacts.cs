using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using VersionManager.Contracts;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>Facts about a node, from one probe.</summary>
/// <param name="Values">Names and values, as the probe printed them.</param>
internal sealed partial record NodeFacts(IReadOnlyDictionary<string, string> Values)
{
    private const string Path = "PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; ";

    /// <summary>The operating system's kernel, such as <c>Linux</c>.</summary>
    public string Kernel => this["kernel"];

    /// <summary>The kernel's release, such as <c>6.1.0-18-amd64</c>.</summary>
    public string KernelRelease => this["release"];

    /// <summary>The kernel's major and minor version; null if it is unknown.</summary>
    public Version? KernelVersion => VersionIn(KernelRelease);

    /// <summary>The version of glibc; null with another C library.</summary>
    public Version? Glibc => VersionIn(this["glibc"]);

    /// <summary>The version of nftables; null if it is missing or does not say.</summary>
    public Version? Nftables => Version.TryParse(this["nft"], out Version? version) ? version : null;

    /// <summary>The node's architecture; null for one that the daemon is not built for.</summary>
    public NodeArchitecture? Architecture => NodeArchitecture.Find(Machine);

    /// <summary>Whether the system's programs and libraries are 32-bit, whatever the kernel is.</summary>
    public bool Has32BitPrograms => this["bits"] == "32";

    /// <summary>The node's package manager; null if it is neither apt nor dnf.</summary>
    public PackageManager? PackageManager => PackageManager.At(this["manager"]);

    /// <summary>The SHA-256 of the Debian package's daemon; empty unless <see cref="UsesPackage"/>.</summary>
    public string PackageSha256 => HasSystemd ? this["package"] : "";

    /// <summary>Whether the node runs the Debian package's programs: it has the package, systemd and the usual paths.</summary>
    public bool UsesPackage => PackageSha256.Length > 0;

    /// <summary>Whether the daemon's path is a link to the package's daemon.</summary>
    public bool IsLinkedToPackage => this["link"] == PackagedPrograms.DaemonPath;

    /// <summary>Whether the node has the systemd unit of a copied daemon.</summary>
    public bool HasCopiedUnit => this["unit"] == "1";

    /// <summary>The machine's architecture, such as <c>x86_64</c>.</summary>
    public string Machine => this["machine"];

    /// <summary>Whether systemd runs the node.</summary>
    public bool HasSystemd => this["systemd"].Length > 0;

    /// <summary>The version of systemd, such as 252; 0 where it is not known.</summary>
    public int SystemdVersion =>
        int.TryParse(this["systemd"], NumberStyles.None, CultureInfo.InvariantCulture, out int version) ? version : 0;

    /// <summary>The host's network that the private addresses of its guests lie in; null where there is none.</summary>
    public string? Overlap =>
        IPAddress.TryParse(this["address"], out IPAddress? address)
            ? PrivateAddress.FindOverlap(address, this["networks"].Split(' '))
            : null;

    /// <summary>Whether the user is root.</summary>
    public bool IsRoot => this["uid"] == "0";

    /// <summary>Whether <c>sudo -n</c> works.</summary>
    public bool CanSudo => this["sudo"] == "1";

    /// <summary>The SHA-256 of the daemon's file; empty when there is none.</summary>
    public string DaemonSha256 => this["sha256"];

    /// <summary>The SHA-256 of the gateway's file; empty when there is none.</summary>
    public string GatewaySha256 => this["gateway"];

    /// <summary>The SHA-256 of the file of trusted publishers; empty when there is none.</summary>
    public string SignersSha256 => this["signers"];

    /// <summary>The SHA-256 of the file of trusted operators; empty when there is none.</summary>
    public string OperatorsSha256 => this["operators"];

    /// <summary>Whether the configuration is that of a daemon which a database upgrade has installed for itself.</summary>
    public bool IsTemporary => this["temporary"] == "1";

    /// <summary>The code name of the distribution's release, such as <c>bookworm</c>; empty if it has none.</summary>
    public string Suite => this["suite"];

    /// <summary>The prefix of a command that needs root.</summary>
    public string Sudo => IsRoot ? "" : "sudo -n ";

    private string this[string name] => Values.TryGetValue(name, out string? value) ? value : "";

    /// <summary>The path of a tool; empty when it is not on the node.</summary>
    public string ToolPath(NodeTool tool) =>
        tool.Libraries.Count == 0
            ? this["tool." + tool.Program]
            : tool.Libraries.Select(file => this["library." + file]).FirstOrDefault(path => path.Length > 0) ?? "";

    /// <summary>Probes a node.</summary>
    /// <exception cref="NodeException">The connection broke.</exception>
    public static Task<NodeFacts> ProbeAsync(NodeConnection connection, CancellationToken cancellation) =>
        ProbeAsync(connection, ProgramProbe(connection.Layout), cancellation);

    /// <summary>Probes a node as if it had neither daemon nor gateway, whose digests take most of a probe's time.</summary>
    /// <exception cref="NodeException">The connection broke.</exception>
    public static Task<NodeFacts> ProbeSystemAsync(NodeConnection connection, CancellationToken cancellation) =>
        ProbeAsync(connection, programProbe: "", cancellation);

    private static async Task<NodeFacts> ProbeAsync(
        NodeConnection connection,
        string programProbe,
        CancellationToken cancellation
    )
    {
        string tools = string.Join(" ", NodeTool.All.Where(t => t.Libraries.Count == 0).Select(t => t.Program)),
            libraries = string.Join("|", NodeTool.All.SelectMany(t => t.Libraries));
        string script =
            Path
            + "echo kernel=$(uname -s); echo machine=$(uname -m); echo uid=$(id -u); "
            + "echo release=$(uname -r); echo glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null); "
            + $"echo bits=$(getconf LONG_BIT 2>/dev/null); echo manager=$({PackageManager.Probe}); "
            // A line of ldconfig is like "libssl.so.3 (libc6,x86-64) => /lib/libssl.so.3". That of a 32-bit library has no 64.
            + $"ldconfig -p 2>/dev/null | sed -En 's/^[[:space:]]*({libraries}) [(].*64.*[)] => /library.\\1=/p'; "
            + "echo nft=$(nft --version 2>/dev/null | sed -n 's/^nftables v\\([0-9.]*\\).*/\\1/p'); "
            + programProbe
            + "[ -d /run/systemd/system ] && (set -- $(systemctl --version); echo systemd=${2:-?}); "
            + "echo address=$(ip -4 route get 192.0.2.1 2>/dev/null | sed -n 's/.* src \\([0-9.]*\\).*/\\1/p'); "
            + "echo networks=$(ip -4 route show table all 2>/dev/null | grep -v ' dev vg' | grep -o '^[a-z ]*100[.][0-9./]*' | grep -o '100[.].*'); "
            + "[ \"$(id -u)\" -ne 0 ] && sudo -n true 2>/dev/null && echo sudo=1; "
            + $"grep -qs '\"temporary\": true' {ShellText.Quote(connection.Layout.ConfigurationPath)} && echo temporary=1; "
            + "echo suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release 2>/dev/null); "
            + $"echo signers={DigestOf(connection.Layout.AllowedSignersPath)}; "
            + $"echo operators={DigestOf(connection.Layout.AllowedOperatorsPath)}; "
            + $"for t in {tools}; do echo tool.$t=$(command -v $t); done; true";
        RemoteResult result = await connection.RunAsync(script, null, cancellation).ConfigureAwait(false);
        Dictionary<string, string> values = new(StringComparer.Ordinal);
        foreach (string line in result.Output.Split('\n'))
        {
            int equals = line.IndexOf('=');
            if (equals > 0)
                values[line[..equals]] = TerminalText.EscapeLine(line[(equals + 1)..].Trim());
        }
        return new NodeFacts(values);
    }

    private static string DigestOf(string path) => ShellText.Sha256Of("<" + ShellText.Quote(path));

    private static string ProgramProbe(NodeLayout layout) =>
        $"echo sha256={DigestOf(layout.DaemonPath)}; echo gateway={DigestOf(layout.GatewayPath)}; "
        + $"echo link=$(readlink {ShellText.Quote(layout.DaemonPath)}); "
        + (
            layout == NodeLayout.Default
                ? $"[ -e {PackagedPrograms.UnitPath} ] && "
                    + $"echo package={DigestOf(PackagedPrograms.DaemonPath)}; "
                    + $"grep -qs '^ExecStart={layout.DaemonPath} ' {layout.UnitPath} && echo unit=1; "
                : ""
        );

    private static Version? VersionIn(string text) =>
        Version.TryParse(MajorAndMinor().Match(text).Value, out Version? version) ? version : null;

    [GeneratedRegex(@"[0-9]+\.[0-9]+")]
    private static partial Regex MajorAndMinor();
}
