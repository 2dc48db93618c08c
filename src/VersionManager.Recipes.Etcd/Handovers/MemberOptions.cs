using System.Text.RegularExpressions;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Etcd.Handovers;

/// <summary>A member's options by the names of their variables. As text, they are sorted lines of NAME=VALUE.</summary>
internal sealed partial class MemberOptions() : SortedDictionary<string, string>(StringComparer.Ordinal)
{
    public const string ClientUrls = "ETCD_LISTEN_CLIENT_URLS";
    public const string PeerUrls = "ETCD_LISTEN_PEER_URLS";

    public string[] Lines => [.. this.Select(option => $"{option.Key}={option.Value}")];

    public IEnumerable<string> TlsFileNames => Keys.Where(name => TlsFile().IsMatch(name));

    public static bool IsFlag(string name) => name != "" && name.All(c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-');

    /// <summary>Whether a flag or its variable affects access or durability.</summary>
    public static bool IsProtective(string name) => Protective().IsMatch(name);

    public static MemberOptions Parse(IEnumerable<string> lines)
    {
        var options = new MemberOptions();
        foreach (string line in lines)
        {
            if (line.Split('=', 2) is [string name, string value])
                options[name] = Settings.OneField(value);
        }
        return options;
    }

    /// <summary>The variables that affect etcd, with those that the launcher has deferred, and without the password.</summary>
    public static string[] VariablesIn(IEnumerable<string> environment) =>
        [.. from line in environment let match = Relevant().Match(line) where match.Success select match.Groups[1].Value];

    public static string? ConfigFileOf(HostProcess process) => Given(process).Find("ETCD_CONFIG_FILE");

    /// <summary>As in etcd, flags override variables, and a configuration file replaces both.</summary>
    public static MemberOptions Of(HostProcess process, Settings? file, string? version)
    {
        MemberOptions options = Given(process);
        if (file is not null)
        {
            options = Parse(options.Lines.Where(line => !line.StartsWith("ETCD_", StringComparison.Ordinal)));
            // With a file, the gateway is off by default. 3.3 always has it.
            if (version is not ['3', '.', '3', '.', ..])
                options["ETCD_ENABLE_GRPC_GATEWAY"] = "false";
            options.AddFlags(file);
        }
        options.TryAdd(ClientUrls, "http://localhost:2379");
        options.TryAdd(PeerUrls, "http://localhost:2380");
        return Parse(options.Lines.Where(line => !Ignored().IsMatch(line)));
    }

    public string? Find(string name) => this.GetValueOrDefault(name);

    public bool IsOn(string name) => Find(name) is ['1' or 't' or 'T', ..];

    public string SchemeOf(string name) => this[name].Split(':')[0];

    /// <summary>The address of the first URL, unless that is not HTTP over TCP.</summary>
    public Endpoint? EndpointOf(string name) => Endpoint.OfUrl(this[name].Split(',')[0]);

    private static MemberOptions Given(HostProcess process) =>
        Parse(VariablesIn(process.Environment)).AddFlags(new Settings().AddFlags(process.Arguments));

    private MemberOptions AddFlags(Settings flags)
    {
        foreach (string flag in flags.Names.Where(flag => IsFlag(flag) && flags[flag] != ""))
            this[Settings.VariableOf(flag)] = flags[flag]!;
        return this;
    }

    [GeneratedRegex("(?s)^(?:DEFERRED_)?(?!ETCD_ROOT_PASSWORD=)((ETCD_[A-Z0-9_]+|GO(GC|MAXPROCS|MEMLIMIT|DEBUG))=.+)")]
    private static partial Regex Relevant();

    // Options that matter only to a member without data, and variables of the recipe.
    [GeneratedRegex(
        "^ETCD_(INITIAL_(ADVERTISE|CLUSTER)|DISCOVERY|ROOT_|(CONFIG_FILE|(DATA|WAL)_DIR|BIN|MEMBERS|(CLIENT|PEER)_PORT)=)"
    )]
    private static partial Regex Ignored();

    [GeneratedRegex("auth|cert|ca.file|crl|cipher|tls|allowed|whitelist|bcrypt|fsync", RegexOptions.IgnoreCase)]
    private static partial Regex Protective();

    [GeneratedRegex("_(CERT|KEY|CA|CRL)_FILE$")]
    private static partial Regex TlsFile();
}

/// <summary>An IPv6 host has brackets.</summary>
internal sealed record Endpoint(string Host, int Port)
{
    public static Endpoint? Parse(string text) =>
        text.LastIndexOf(':') is >= 0 and int colon && ushort.TryParse(text[(colon + 1)..], out ushort port)
            ? new(text[..colon], port)
            : null;

    public static Endpoint? OfUrl(string url) => url.Split("://") is ["http" or "https", string rest] ? Parse(rest) : null;

    public override string ToString() => $"{Host}:{Port}";
}
