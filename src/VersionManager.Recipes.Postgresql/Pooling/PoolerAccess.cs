using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Pooling;

/// <summary>Translates the server's roles, access rules and TLS settings into PgBouncer's files.</summary>
/// <remarks>PgBouncer skips a rule that it cannot parse, so that a later one might admit the client. It therefore gets only
/// addresses and names, and rejects whoever a rule that it cannot apply may be meant for.</remarks>
/// <param name="facts">The server's.</param>
/// <param name="earlierUsers">The current auth_file.</param>
internal sealed partial class PoolerAccess(PoolerFacts facts, string earlierUsers = "")
{
    public static readonly Rule PoolerRejects = Rule.Warning(
        Harm.None,
        "PgBouncer cannot apply the lines {lines} of pg_hba_file_rules, and rejects their clients.",
        "Use IP addresses and passwords, or connect those clients to the server's own port."
    );
    public static readonly Rule PoolerNotAdmitted = Rule.Warning(
        Harm.None,
        "PgBouncer logs in from 127.0.0.1 with its client's password, which pg_hba.conf does not allow for every role.",
        "Add 'host all all 127.0.0.1/32 scram-sha-256'."
    );
    public static readonly Rule PoolerNeedsPasswords = Rule.Warning(
        Harm.None,
        "Clients that the lines {lines} of pg_hba_file_rules trust can fail behind PgBouncer, whose login needs their password.",
        "Give those clients a password rule, or connect them to the server's own port."
    );
    public static readonly Rule PoolerRulesInvalid = Rule.Warning(
        Harm.None,
        "pg_hba.conf has an error, so PgBouncer keeps its earlier rules, or admits nobody.",
        "pg_hba_file_rules shows the error."
    );
    public static readonly Rule PoolerWithoutTls = Rule.Warning(
        Harm.None,
        "PgBouncer cannot read the server's TLS key, and rejects all clients.",
        "Use a key without a passphrase."
    );
    public static readonly Rule PoolerRejectsSecrets = Rule.Warning(
        Harm.None,
        "PgBouncer cannot use the stored passwords of the roles {roles}, and rejects their clients.",
        "Set those passwords again with psql's \\password."
    );

    // PgBouncer stops reading its auth_file at a longer field, and the users after it get an empty password. These are the limits
    // before 1.16, which are the lowest.
    private const int LongestSecret = 159,
        LongestName = 63;

    // Where PgBouncer sees the host's own clients of the node's address.
    private const string OwnClients = "169.254.77.1/32";

    private static readonly string[] Everywhere = ["0.0.0.0/0", "::/0"];

    /// <summary>False while pg_hba.conf has an error. The server then still uses rules that the file no longer has.</summary>
    public bool HasValidRules => facts.Rules.All(rule => rule.IsValid);

    /// <summary>Whether the server's rules ask for TLS also from 127.0.0.1.</summary>
    public bool LogsInWithTls =>
        UsesTls
        && Rules
            .Where(HasLoopback)
            .TakeWhile(rule => !(rule.Type == "host" && IsForAll(rule)))
            .Any(rule => rule.Type == "hostssl");

    /// <summary>A guest has only loopback and the node's address. A host name is taken for the latter.</summary>
    public string ListenAddress =>
        facts.Settings["listen_addresses"].Split(',').Select(entry => entry.Trim(' ', '"')).Any(IsOfNetwork) ? "*" : "127.0.0.1";

    // The address that the server sees for those clients, if it is another. Forwarded ones have rules of their own.
    private string? OwnAddress =>
        facts.IsImported && !facts.Rules.Any(rule => rule.Address is "169.254.77.0" or "169.254.77.1") ? facts.NodeAddress : null;

    private bool UsesTls => facts.Settings["ssl"] == "on";

    private bool HasKey =>
        facts.Certificate != "" && facts.Key != "" && !facts.Key.Contains("ENCRYPTED", StringComparison.Ordinal);

    // Rules for GSSAPI encryption match no client of PgBouncer.
    private HostRule[] Rules =>
        [
            .. facts.Rules.Where(rule =>
                rule is { IsValid: true, Type: not "hostgssenc", Users: not [] } and not { Keywords: [], Databases: [] }
            ),
        ];

    // PgBouncer gives a user who leaves its auth_file an empty password, with which anyone gets that user's pooled sessions.
    private IEnumerable<string> FormerUsers =>
        earlierUsers
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line[..Math.Max(0, line.LastIndexOf(" \"", StringComparison.Ordinal))])
            .Except([.. facts.Roles.Select(role => Quote(role.Name)), ""]);

    public IEnumerable<Finding> Findings()
    {
        HostRule? own = Rules.FirstOrDefault(rule => IsForAll(rule) && HasLoopback(rule) && (UsesTls || rule.Type != "hostssl"));
        string[] trusting =
        [
            .. from rule in facts.Rules
            where rule is { IsValid: true, Method: "trust" } && own?.Method != "trust" && !HasLoopback(rule)
            select $"{rule.Line}",
        ];
        string[] lines =
        [
            // A target has no roles before its copy, so rules that match nobody count too.
            .. from rule in facts.Rules
            where rule is { IsValid: true, Type: not "hostgssenc" }
            where
                rule.Method != "reject" && (!IsSupported(rule) || rule is { Netmask: null, Address: not ("all" or "localhost") })
            select $"{rule.Line}",
        ];
        string[] unusable =
        [
            .. from role in facts.Roles where role.Secret is not null && !IsUsable(role.Secret) select role.Name,
        ];
        return
        [
            .. PoolerRejectsSecrets.When(unusable.Length > 0, string.Join(", ", unusable.Select(RawText.Decode))),
            .. PoolerRejects.When(lines.Length > 0, string.Join(", ", lines)),
            .. PoolerNotAdmitted.When(own is not { Method: not "reject" } || !IsSupported(own)),
            .. PoolerNeedsPasswords.When(trusting.Length > 0, string.Join(", ", trusting)),
            .. PoolerRulesInvalid.When(!HasValidRules),
            .. PoolerWithoutTls.When(UsesTls && !HasKey),
        ];
    }

    /// <summary>The auth_file.</summary>
    /// <param name="unknown">A secret that nobody knows, for roles that have none. An empty one could be guessed.</param>
    public string Users(string unknown)
    {
        IEnumerable<(string Name, string Secret)> users =
        [
            .. from role in facts.Roles
            where IsOneLine(role.Name)
            select (Quote(role.Name), IsUsable(role.Secret) ? role.Secret! : unknown),
            .. FormerUsers.Select(name => (name, unknown)),
        ];
        // Doubled quotes can make a name too long for an old PgBouncer. Such names come last, where they cut off nobody else.
        return string.Concat(
            from user in users
            orderby user.Name.Length - 2 > LongestName
            select $"{user.Name} {Quote(user.Secret)}\n"
        );
    }

    /// <summary>The auth_hba_file. Without the server's TLS, a client that prefers it would silently go without.</summary>
    public string Hba() =>
        UsesTls && !HasKey
            ? ""
            : RejectFormerUsers()
                + string.Concat((facts.Restricted ?? []).Select(Restrict))
                + Translate("all", rule => (Databases(rule), rule.Users));

    /// <summary>The end of pgbouncer.ini's section [pgbouncer]. A second header would reset its settings.</summary>
    public string Settings()
    {
        // The other half stays free for clients of the server's own port.
        int size = Math.Max(1, int.Parse(facts.Settings["max_connections"], CultureInfo.InvariantCulture) / 2);
        string[] protocols = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];
        IEnumerable<string> allowed = protocols
            .Skip(Array.IndexOf(protocols, facts.Settings["ssl_min_protocol_version"]))
            .Select(name => name == "TLSv1" ? "tlsv1.0" : name.ToLowerInvariant());
        string tls = $"""
            client_tls_sslmode = allow
            client_tls_cert_file = {PoolerFiles.Certificate}
            client_tls_key_file = {PoolerFiles.Key}
            client_tls_protocols = {string.Join(',', allowed)}
            client_tls_ciphers = {facts.Settings["ssl_ciphers"].ReplaceLineEndings("")}
            """;
        return $"""
            listen_addr = {ListenAddress}
            server_reset_query = DISCARD ALL
            server_reset_query_always = 1
            default_pool_size = {size}
            server_tls_sslmode = {(LogsInWithTls ? "prefer" : "disable")}
            {(UsesTls && HasKey ? tls : "client_tls_sslmode = disable")}

            [databases]
            * = host=127.0.0.1 port={facts.Settings["port"]}

            """;
    }

    private bool IsOfNetwork(string entry) =>
        IPAddress.TryParse(entry, out IPAddress? address)
            ? address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) || entry == facts.NodeAddress
            : entry.ToLowerInvariant() is not ("" or "localhost" or "localhost.localdomain" or "ip6-localhost");

    /// <param name="scope">The database for which these lines are the last word, or all.</param>
    /// <param name="clients">A rule's list of databases, and its users or null for all.</param>
    private string Translate(string scope, Func<HostRule, (string Databases, string[]? Users)> clients) =>
        (OwnAddress is null ? "" : $"{Translate(clients, OwnAddress)}host {scope} all {OwnClients} reject\n")
        + Translate(clients, own: null);

    private string Translate(Func<HostRule, (string Databases, string[]? Users)> clients, string? own) =>
        string.Concat(
            from each in Rules.Index()
            let rule = each.Item
            let matched = clients(rule)
            let users = matched.Users is null ? "all" : string.Join(',', matched.Users.Where(IsOneLine).Select(Quote))
            where matched.Databases != "" && users != ""
            from line in Lines(rule, own, mayFallThrough: !Rules.Skip(each.Index + 1).Any(later => later.Method == "trust"))
            let type = rule.Type == "hostnogssenc" ? "host" : rule.Type
            select $"{type} {matched.Databases} {users} {line.Address} {line.Method}\n"
        );

    // The server checks CONNECT only at a login, which a client of a pooled session does not make.
    private string Restrict(RestrictedDatabase database)
    {
        if (!IsOneLine(database.Name))
            return "";
        string name = Quote(database.Name);
        return Translate(name, rule => (name, [.. database.Users.Where(user => Matches(rule, user))]))
            + string.Concat(Everywhere.Select(address => $"host {name} all {address} reject\n"));

        bool Matches(HostRule rule, string user) =>
            (rule.Users?.Contains(user) ?? true)
            && (rule.Databases.Contains(database.Name) || rule.Keywords.Any(word => word != "sameuser" || user == database.Name));
    }

    private string RejectFormerUsers() =>
        string.Concat(
            from name in Rules.Any(rule => rule.Method == "trust") ? FormerUsers : []
            from address in Everywhere
            select $"host all {name} {address} reject\n"
        );

    // PgBouncer does not ignore the host bits of an address, as the server does.
    private static IPAddress Masked(string address, string netmask) =>
        new([
            .. IPAddress
                .Parse(address)
                .GetAddressBytes()
                .Zip(IPAddress.Parse(netmask).GetAddressBytes(), (octet, mask) => (byte)(octet & mask)),
        ]);

    private static bool IsForAll(HostRule rule) => rule.Users is null && rule.Keywords.Contains("all");

    private static bool IsSupported(HostRule rule) =>
        rule is { HasOptions: false, Method: "trust" or "reject" or "md5" or "password" or "scram-sha-256" }
        && !rule.Keywords.Any(keyword => keyword is "samerole" or "samegroup");

    private static string Databases(HostRule rule) =>
        rule.Keywords.Any(keyword => keyword != "sameuser")
            ? "all"
            : string.Join(',', rule.Keywords.Concat(rule.Databases.Where(IsOneLine).Select(Quote)));

    // With an own address, only the lines for the host's clients of that address.
    private static IEnumerable<(string Address, string Method)> Lines(HostRule rule, string? own, bool mayFallThrough)
    {
        // From a password in clear text, PgBouncer cannot make a SCRAM login. With md5 it uses SCRAM where the secret needs it.
        string method =
            !IsSupported(rule) ? "reject"
            : rule.Method == "password" ? "md5"
            : rule.Method!;
        IEnumerable<string> known = rule switch
        {
            _ when own is not null => Covers(rule, own) ? [OwnClients] : [],
            { Netmask: not null } => [$"{Masked(rule.Address!, rule.Netmask)} {rule.Netmask}"],
            { Address: "all" } => Everywhere,
            { Address: "localhost" or "samehost" or "samenet" } => ["127.0.0.1/32", "::1/128"],
            _ => [],
        };
        // The clients of a name are unknown. They may go on to the next rules only if those ask for a password too.
        bool closes = rule is { Netmask: null, Address: not ("all" or "localhost") } && (method == "reject" || !mayFallThrough);
        string[] anywhere = own is null ? Everywhere : [OwnClients];
        return
        [
            .. known.Select(address => (address, method)),
            .. (closes ? anywhere : []).Select(address => (address, "reject")),
        ];
    }

    private static bool HasLoopback(HostRule rule) => rule.Address == "localhost" || Covers(rule, "127.0.0.1");

    // For an IPv4 address of the host.
    private static bool Covers(HostRule rule, string own) =>
        rule.Netmask is null
            ? rule.Address is "all" or "samehost" or "samenet"
            : Masked(rule.Address!, rule.Netmask).Equals(Masked(own, rule.Netmask));

    // A role chooses its own secret. PgBouncer takes one that it cannot parse for a password in clear text.
    private static bool IsUsable(string? secret) => secret is { Length: <= LongestSecret } && HashedSecret().IsMatch(secret);

    [GeneratedRegex(
        @"\A(md5[0-9a-f]{32}|SCRAM-SHA-256\$[0-9]{1,10}:([A-Za-z0-9+/]{4})*[A-Za-z0-9+/]{2}([A-Za-z0-9+/]{2}|[A-Za-z0-9+/]=|==)"
            + @"\$[A-Za-z0-9+/]{43}=:[A-Za-z0-9+/]{43}=)\z"
    )]
    private static partial Regex HashedSecret();

    private static bool IsOneLine(string name) => !name.Any(c => c is '\n' or '\r');

    private static string Quote(string name) => $"\"{name.Replace("\"", "\"\"")}\"";
}
