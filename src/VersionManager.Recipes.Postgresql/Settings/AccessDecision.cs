using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Settings;

/// <summary>Compares who can connect to the two servers.</summary>
internal static partial class AccessDecision
{
    public static readonly Rule TargetAdmitsEverybody = Rule.Refusal(
        "version {target} has no pg_hba.conf and would admit every role from every host with {method}, which {source} does not",
        "(put the rules in the release, or add pg_hba.conf to POSTGRES_ACCEPT_CHANGES)"
    );
    public static readonly Rule TargetRejectsRules = Rule.Refusal(
        "version {target} cannot load its pg_hba.conf: {errors}",
        "(correct the file; include directives need PostgreSQL 16)"
    );
    public static readonly Rule TargetIgnoresPatterns = Rule.Refusal(
        "version {target} would take the regular expressions {patterns} in pg_hba.conf for plain names",
        "(list the names instead)"
    );
    public static readonly Rule RollbackAdmitsEverybody = Rule.Warning(
        Harm.None,
        "Going back will be refused, because version {version} admits more clients, unless POSTGRES_ACCEPT_CHANGES has "
            + "pg_hba.conf."
    );
    public static readonly Rule LoopbackOpensToHost = Rule.Warning(
        Harm.Access,
        "In version {version}, rules for loopback apply to every user of the host, not only inside the guest: {rules}."
    );
    public static readonly Rule LoopbackTrustsHost = Rule.Warning(
        Harm.Access,
        LoopbackOpensToHost.Text,
        "With trust they need no password. Remove such rules first."
    );
    public static readonly Rule AccessRulesDiffer = Rule.Warning(Harm.None, "{file} differs: version {version} {changes}.");
    public static readonly Rule VersionNotFenced = Rule.Warning(
        Harm.Loss,
        "Version {version} lacks the recipe's start script or activate hook, or has an earlier recipe.",
        "While it is not active, programs in its guest can still write to it, and those writes are lost. Stop them first."
    );

    public static Finding[] Findings(SettingsFacts facts)
    {
        (SwitchRequest request, ServerSettings source, ServerSettings target) = facts;
        List<HbaRule> loopback = [.. Stated(target).Where(rule => Loopback().IsMatch(rule.Address ?? ""))];
        string[] patterns =
        [
            .. target.Rules.SelectMany(rule => rule.Database.Concat(rule.UserName)).Where(name => name is ['/', ..]),
        ];
        return
        [
            .. TargetRejectsRules.When(target.RuleErrors is [_, ..], request.To, target.RuleErrors),
            .. TargetIgnoresPatterns.When(patterns is not [] && target.Major < 16 && source.Major >= 16, request.To, patterns),
            .. TargetAdmitsEverybody.When(AdmitsMore(facts, target, source), request.To, Method(target), request.From),
            .. RollbackAdmitsEverybody.When(request.IsForward && AdmitsMore(facts, source, target), request.From),
            .. (loopback.Exists(rule => rule.AuthMethod == "trust") ? LoopbackTrustsHost : LoopbackOpensToHost).When(
                loopback.Count > 0 && HasLoopbackClients(target) && !HasLoopbackClients(source),
                request.To,
                loopback.Select(rule => $"\"{RuleOptions().Replace(rule.Text, "")}\"")
            ),
            .. Compare("pg_hba.conf", request.To, Lines(source), Lines(target)),
            .. Compare("pg_ident.conf", request.To, source.Maps, target.Maps),
            .. VersionNotFenced.When(source.HasFence == false, request.From),
            .. VersionNotFenced.When(target.HasFence == false, request.To),
        ];
    }

    private static List<HbaRule> Reachable(ServerSettings server) =>
        server.Rules.FindAll(rule => rule.Type != "local" || server.HasHostSocket);

    private static List<HbaRule> Stated(ServerSettings server) => Reachable(server).FindAll(rule => !IsFromRecipe(rule));

    private static List<string> Lines(ServerSettings server) => Stated(server).ConvertAll(rule => rule.Text);

    private static string? Method(ServerSettings server) =>
        Reachable(server).Select(rule => rule.AuthMethod).Min(StringComparer.Ordinal);

    // The recipe writes the rule for the other version, and copies of rules for loopback, only beside a release's own rules.
    private static bool IsFromRecipe(HbaRule rule) =>
        rule is { Address: "169.254.77.0" } or { Address: "127.0.0.0", Netmask: "255.255.255.252" };

    // It has them if the host reaches its socket, or if the recipe has copied its own rule for them.
    private static bool HasLoopbackClients(ServerSettings server) =>
        server.HasHostSocket || server.Rules.Exists(rule => IsFromRecipe(rule) && rule.Address == "127.0.0.0");

    // A release without a pg_hba.conf admits everybody. That is no weaker only if the other does too, for at most a password.
    // A method other than the default is stated by POSTGRES_HOST_AUTH_METHOD.
    private static bool AdmitsMore(SettingsFacts facts, ServerSettings server, ServerSettings other)
    {
        string? method = Method(server);
        bool hasFile = !server.HasRecipe || server.HasHostSocket || server.Rules.Exists(IsFromRecipe);
        if (hasFile || method is null or "trust" || facts.Request.Accepts("pg_hba.conf"))
            return false;
        List<HbaRule> rules = Stated(other);
        string[] ordinary = ["trust", "password", "md5", "scram-sha-256", method];
        bool IsOpen(string database, string anywhere)
        {
            int catchAll = rules.FindIndex(rule =>
                rule.Type == "host"
                && rule.Database.Contains(database)
                && rule.UserName.Contains("all")
                && (rule.Address == "all" || rule.Netmask == anywhere)
            );
            return catchAll >= 0 && rules.Take(catchAll + 1).All(rule => ordinary.Contains(rule.AuthMethod));
        }
        string[] databases = facts.Source.HasReplicationRole ? ["all", "replication"] : ["all"];
        return !databases.All(database => IsOpen(database, "0.0.0.0") && (!facts.HasIPv6 || IsOpen(database, "::")));
    }

    private static Finding[] Compare(string file, string version, List<string> before, List<string> after)
    {
        static string Show(string line) => $"\"{Secret().Replace(line, "$1=...")}\"";
        string[] changes =
        [
            .. before.Except(after).Select(line => $"lacks {Show(line)}"),
            .. after.Except(before).Select(line => $"adds {Show(line)}"),
        ];
        return AccessRulesDiffer.When(
            !before.SequenceEqual(after),
            file,
            version,
            changes.DefaultIfEmpty("has the lines in another order")
        );
    }

    [GeneratedRegex(@"^(127\.|localhost$|samehost$|samenet$)")]
    private static partial Regex Loopback();

    [GeneratedRegex(@" \w+=.*", RegexOptions.Singleline)]
    private static partial Regex RuleOptions();

    [GeneratedRegex("(ldapbindpasswd|radiussecrets|ldapurl)=.*", RegexOptions.Singleline)]
    private static partial Regex Secret();
}
