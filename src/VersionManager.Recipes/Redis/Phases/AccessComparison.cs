using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>Warns of differences in users and hidden commands, and refuses an upgrade that widens access unasked.</summary>
internal sealed class AccessComparison(ServerPair servers)
{
    private readonly ConfigFile _config = servers.Options.Config;
    private readonly Hook _hook = servers.Hook;
    private readonly Server _source = servers.Source;
    private readonly Server _target = servers.Target;
    private readonly UserCopy _users = new(servers);

    public void Run()
    {
        if (_source["port"] == "0" && _target["port"] != "0")
        {
            if (_target.IsOwn && _config["port"] is null)
                throw new HookException($"Clients need TLS for {_source.Label}, but not for {_target.Label}. State its 'port'.");
            _hook.Warn($"Clients can connect to {_target.Label} without TLS.");
        }
        CompareUsers();
        CheckDefaultUser();
        CompareCommands();
    }

    public void CheckWayBack()
    {
        foreach (
            (string name, _, string rules) in _users
                .Differences()
                .Where(user => user.Before == "" && _config.Users.ContainsKey(user.Name))
        )
            CheckRules(_source, name, rules);
    }

    // Those that the server was built with, including renamed ones.
    private static List<string> Commands(Server server) =>
        [
            .. server
                .Call("ACL", "CAT", "fast")
                .Concat(server.Call("ACL", "CAT", "slow"))
                .Select(name => name.Split('|')[0].ToUpperInvariant())
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    private static List<string> Hidden(Server server)
    {
        List<string> names = Commands(server);
        List<List<string>> found = server.CallAll(0, names.Select(name => new[] { "COMMAND", "INFO", name }));
        return [.. names.Where((_, index) => found[index][0].Length == 0)];
    }

    private static void CheckRules(Server server, string name, string rules)
    {
        List<string> commands = Commands(server);
        foreach (
            string rule in rules.Split(' ').Select(word => word.Trim('(', ')')).Where(rule => rule is ['+' or '-', .. not "@all"])
        )
        {
            if (
                rule[1] == '@'
                    ? !server.Try("ACL", "CAT", rule[2..]).IsOk
                    : !commands.Contains(rule[1..].Split('|')[0].ToUpperInvariant())
            )
                throw new HookException(
                    $"The ACL user '{name}' has the rule {rule}, which {server.Label} lacks. Change the rule."
                );
        }
    }

    private static string Describe(string rules) =>
        rules == "" ? "none" : string.Join(' ', rules.Split(' ').Select(rule => rule is ['#', ..] ? "(password)" : rule));

    private void CompareUsers()
    {
        List<string> added = [];
        foreach ((string name, string before, string after) in _users.Differences())
        {
            if (!_users.IsCarried(name, before, after))
            {
                CheckAccess(name, before, after);
                _hook.Warn(
                    $"The ACL user '{name}' changes from '{Describe(before)}' to '{Describe(after)}', "
                        + $"with the passwords of {_target.Label}."
                );
                continue;
            }
            _users.CheckHooksUser(name, before);
            CheckRules(_target, name, before);
            if (after.Length == 0)
                added.Add(name);
            else if (_target.State.IsSupervised)
                _hook.Warn($"The ACL user '{name}' differs in {_target.Label}, and becomes as in {_source.Label}.");
            else
                _hook.Warn(
                    $"The ACL user '{name}' becomes as in {_source.Label}. If the release of {_target.Label} declares that "
                        + "user, its next restart restores the earlier password and rules."
                );
        }
        if (added.Count > 0)
            _hook.Warn($"These ACL users are copied: {string.Join(' ', added)}");
    }

    // Except for Redis 8, a server applies that user's rules to the transactions that it loads from its append-only file.
    private void CheckDefaultUser()
    {
        static bool LosesWrites(Server server, string log, string rules) =>
            log == "yes"
            && (server.Info.IsValkey || server.Info.Series < 800)
            && rules.Split(' ') is var words
            && (!words.Contains("~*") || !words.Contains("+@all") || words.Contains("-@write"));

        (string before, string after) = (_source.Users()["default"], _target.Users()["default"]);
        string rules = _users.IsCarried("default", before, after) ? before : after;
        if (!LosesWrites(_target, new SettingsCopy(servers).Result("appendonly"), rules))
            return;
        string problem =
            $"At a restart, {_target.Label} would lose the writes of transactions and scripts, because the ACL user "
            + "'default' may not make them. To bar clients from that user, give it 'off ~* &* +@all'.";
        _hook.Warn(LosesWrites(_source, _source.Original("appendonly"), before) ? problem : throw new HookException(problem));
    }

    // An upgrade that only sets a password declares users with all permissions, which is no request for more access.
    private void CheckAccess(string name, string before, string after)
    {
        static bool IsOn(string rules) => rules.StartsWith("on ", StringComparison.Ordinal);
        static bool IsOpen(string rules) => IsOn(rules) && DeclaredUsers.IsOpen(rules);
        static bool HasAll(string rules) => IsOn(rules) && rules.EndsWith("~* &* +@all", StringComparison.Ordinal);

        if (!_target.IsOwn || before.Length == 0 || _config.Users.ContainsKey(name))
            return;
        if (IsOpen(after) && !IsOpen(before))
            throw new HookException(
                $"Clients need a password for {_source.Label}, but would need none for {_target.Label}. Set REDIS_PASSWORD."
            );
        if (HasAll(after) && !HasAll(before))
            throw new HookException(
                $"The ACL user '{name}' is restricted in {_source.Label}, but would have all permissions in {_target.Label}. "
                    + $"Declare its rules with 'user {name}' in the configuration."
            );
    }

    private void CompareCommands()
    {
        (List<string> before, List<string> after) = (Hidden(_source), Hidden(_target));
        string[] stated =
        [
            .. _config
                .Directives.Where(line => line.Name == "rename-command")
                .Select(line => Words.Split(line.Text)[0].ToUpperInvariant()),
        ];
        foreach (string name in before.Intersect(Commands(_target)).Except(after))
        {
            if (_target.IsOwn && !stated.Contains(name))
                throw new HookException(
                    $"rename-command hides {name} in {_source.Label}, but not in {_target.Label}. "
                        + $"Hide it there too, or state 'rename-command {name} {name}'."
                );
            _hook.Warn($"The command {name} is no longer hidden.");
        }
        foreach (string name in after.Except(before))
            _hook.Warn($"rename-command hides {name} in {_target.Label}.");
    }
}
