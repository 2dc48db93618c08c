using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Copies ACL users, which neither replication nor the append-only file carries.</summary>
internal sealed class UserCopy(ServerPair servers)
{
    public static readonly Rule StalePassword = Rule.Refusal(
        "The password of the ACL user '{user}' was changed at run time, and {target} has an earlier one.",
        "Set REDIS_PASSWORD to the current password, and restart {target}."
    );

    private readonly Options _options = servers.Options;
    private readonly Server _target = servers.Target;

    /// <summary>The rules in the source and in the target, which are empty for a missing user.</summary>
    public IEnumerable<(string Name, string Before, string After)> Differences()
    {
        (Dictionary<string, string> source, Dictionary<string, string> target) = (servers.Source.Users(), _target.Users());
        return from name in source.Keys.Union(target.Keys)
            let before = source.GetValueOrDefault(name, "")
            let after = target.GetValueOrDefault(name, "")
            where before != after
            select (name, before, after);
    }

    /// <summary>Whether the target gets the source's rules, rather than keeping its own.</summary>
    public bool IsCarried(string name, string before, string after)
    {
        (string declaration, string firstRules) = Origin(_options.Own, name);
        if (declaration.Length == 0 || declaration == Origin(_options.Other, name).Declaration || after.Length == 0)
            return true;
        // Going back undoes what the newer release declares, but not what was changed since.
        return !_target.IsOwn && firstRules.Length > 0 && firstRules != before;
    }

    /// <summary>Whether the hooks could no longer log in to the target, if it had these rules.</summary>
    public bool BarsHooks(string name, string rules) => name == _options.User && !DeclaredUsers.Admits(rules, _target.Password);

    public void Run()
    {
        string unsaved = _options.Work("unsaved-users");
        foreach ((string name, string rules, _) in Differences().Where(user => IsCarried(user.Name, user.Before, user.After)))
        {
            if (BarsHooks(name, rules))
                throw new HookException($"{StalePassword.Of(name, _target.Label)}");
            File.WriteAllText(unsaved, "");
            if (rules.Length == 0)
                _target.Call("ACL", "DELUSER", name);
            else if (_target.Try(["ACL", "SETUSER", name, "reset", .. rules.Split(' ')]).Error is string error)
                throw new HookException($"The ACL user '{name}' cannot be copied to {_target.Label}: {error}");
        }
        // An aborted cutover may have left users that are equal but not saved.
        if ((!File.Exists(unsaved) && _options.Hook["VM_PHASE"] != "precopy") || _target["aclfile"].Length == 0)
            return;
        if (!_target.Try("ACL", "SAVE").IsOk && File.Exists(unsaved))
            throw new HookException(
                $"Cannot save the ACL users of {_target.Label}. Its aclfile must be in a state folder with free space."
            );
        // Redis 7.0 does not flush the file, so a power cut would leave it empty.
        if (!_target.State.HasPartialCopy)
            Files.SyncFileSystem(Libc.IsReadable(_target.State.Folder) ? _target.State.Folder : _options.Own.Folder);
        File.Delete(unsaved);
    }

    // A hash of what a release declares for a user, and the rules that this resulted in. Either is empty if it is unknown.
    private (string Declaration, string FirstRules) Origin(StateFolder state, string name)
    {
        if (Libc.IsReadable(state.DeclaredUsers))
            return
                StateFolder.ReadPairs(state.DeclaredUsers).GetValueOrDefault(name)?.Split(' ', 2) is [string hash, string rules]
                ? (hash, rules)
                : ("", "");
        // The release has a start command of its own.
        if (state == _options.Own)
            return (name == "default" || name == _options.User || _options.Config.Users.ContainsKey(name) ? "own" : "", "");
        // An earlier recipe writes its declarations to this file, where they stay until the next ACL SAVE.
        return (
            DeclaredUsers.ReadFile(state["users.acl"]).TryGetValue(name, out string? line) ? DeclaredUsers.HashOf(line) : "",
            ""
        );
    }
}
