using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Postgresql.HostEdits;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>Decides whether the same clients reach the server in a guest.</summary>
internal static partial class AccessImport
{
    public static readonly Rule InvalidHbaLine = Rule.Refusal(
        "Cannot import this server: line {number} of pg_hba.conf is invalid."
    );
    public static readonly Rule UnreadableHbaFile = Rule.Refusal("Cannot read {file}.");
    public static readonly Rule HiddenInclude = Rule.Refusal(
        "{rules} includes {file}, which later versions would not see.",
        "Move it to /etc, or put its content in place."
    );
    public static readonly Rule NodeAddressNotServed = Rule.Refusal(
        "listen_addresses is '{value}', but a guest has only loopback and the node's address, {address}.",
        "Add that address to listen_addresses and restart the server, or install the node again with {served} as its -Address."
    );
    public static readonly Rule PortOpensWider = Rule.Warning(
        Harm.Access,
        "The port also opens at {addresses}, because a guest serves every address of its node.",
        "Restrict it in the host's firewall."
    );
    public static readonly Rule PamLogin = Rule.Warning(
        Harm.Access,
        MayStop + "a guest has neither the passwords of the host's users nor its daemons.",
        UsePasswords
    );
    public static readonly Rule LocalLoginServer = Rule.Warning(
        Harm.Access,
        MayStop + "a guest cannot reach the host's own ident, LDAP or RADIUS server.",
        UsePasswords
    );
    public static readonly Rule Ipv6LoopbackRule = Rule.Warning(
        Harm.Access,
        MayStop + "clients of ::1 appear as 127.0.0.1.",
        "Add the same rule for that address."
    );

    public static readonly Rule SameHostRule = Rule.Warning(
        Harm.Access,
        MayStop + "in a guest, '{keyword}' knows only loopback and the node's address.",
        "Name the addresses instead."
    );

    public static readonly Rule SameHostRejection = Rule.Refusal(
        "Line {number} of pg_hba.conf would reject fewer clients: in a guest, '{keyword}' knows fewer addresses.",
        "Name the addresses instead."
    );
    public static readonly Rule KerberosLogin = Rule.Warning(
        Harm.Access,
        MayStop + "a guest lacks /etc/krb5.keytab.",
        "Keep the server's key in a keytab of its own."
    );

    private const string UsePasswords = "Remove the line, or give those roles a password and the method scram-sha-256.";
    private const string MayStop = "Line {number} of pg_hba.conf may stop working: ";

    /// <summary>Returns the release's pg_hba.conf.</summary>
    public static string Plan(ImportFacts facts, ImportDraft draft)
    {
        ServerFacts server = facts.Server;
        HbaRule[] loopback = [.. server.Rules.Where(rule => rule.Address?.Split('.') is ["localhost"] or ["127", "0", "0", _])];
        foreach (HbaRule rule in server.Rules)
        {
            bool hasTwin = loopback.Any(other => (other.Clients, other.Method) == (rule.Clients, rule.Method));
            draft.AddIf(rule.HasError, InvalidHbaLine, rule.Line);
            draft.AddIf(
                !facts.IsForwarded && facts.HasOtherAddresses && rule.Address is "samehost" or "samenet",
                rule.Method == "reject" ? SameHostRejection : SameHostRule,
                rule.Line,
                rule.Address
            );
            draft.AddIf(rule.Method == "pam", PamLogin, rule.Line);
            draft.AddIf(
                rule.Method == "gss"
                    && server.Parameters.Any(each =>
                        each is { Name: "krb_server_keyfile", Value: "" or "/etc/krb5.keytab" or "FILE:/etc/krb5.keytab" }
                    ),
                KerberosLogin,
                rule.Line
            );
            draft.AddIf(rule.Method == "ident" || LocalServer().IsMatch(rule.Options ?? ""), LocalLoginServer, rule.Line);
            draft.AddIf(facts.IsForwarded && rule.Address == "::1" && !hasTwin, Ipv6LoopbackRule, rule.Line);
        }
        foreach ((string name, string text) in new[] { ("hba_file", facts.Rules), ("ident_file", facts.Maps) })
        {
            foreach (string file in RuleText.Includes(text))
                draft.AddIf(file.IsBelow(facts.Process.Data) || facts.IsHidden(file), HiddenInclude, server[name], file);
        }
        draft.AddIf(facts.Rules == "", UnreadableHbaFile, server["hba_file"]);
        draft.Findings.AddRange(PeerUsers.Check(facts.UnlistedUsers));

        if (facts.Served is [string served, ..])
            draft.AddIf(
                facts.Unserved.Contains(facts.NodeAddress),
                NodeAddressNotServed,
                server["listen_addresses"],
                facts.NodeAddress,
                served
            );
        return facts.IsForwarded ? PlanForwarding(facts, draft) : facts.Rules;
    }

    private static string PlanForwarding(ImportFacts facts, ImportDraft draft)
    {
        draft.Note("Clients of ::1 appear as 127.0.0.1.");
        if (facts.Served is not [])
        {
            draft.Note("The host's own clients appear as 169.254.77.1 if they connect to one of its network addresses.");
            draft.AddIf(facts.Unserved is not [], PortOpensWider, string.Join(' ', facts.Unserved));
        }
        int[] own = OwnLines(facts);
        if (own is not [])
            draft.Note("The rules in pg_hba.conf for the host's own addresses get a copy for 169.254.77.1.");
        return RuleText.AdmitOwnClients(facts.Rules, own);
    }

    /// <summary>The rules for the host's clients of its own addresses, unless they cover their address in a guest too.</summary>
    public static int[] OwnLines(ImportFacts facts) =>
        [
            .. from rule in facts.Server.Rules
            where facts.IsForwarded && !rule.IsIncluded && facts.Served.Any(own => IsOnlyFor(rule, own))
            select rule.Line,
        ];

    private static bool IsOnlyFor(HbaRule rule, string own) =>
        rule.Address is "samehost" or "samenet" || RuleText.IsOnlyFor($"{rule.Address} {rule.Netmask}", own);

    [GeneratedRegex(@"(server|servers|url)=\S*(localhost|127\.0\.0\.1)")]
    private static partial Regex LocalServer();
}
