using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Gives the target the settings that <see cref="SettingsFacts"/> chooses.</summary>
internal sealed class SettingsCopy(ServerPair servers)
{
    private readonly Server _target = servers.Target;

    public void Run()
    {
        var facts = SettingsFacts.Observe(servers);
        (ServerSettings before, ServerSettings after) = (facts.Before, facts.After);
        List<string> names =
        [
            .. facts
                .Compared(
                    before.Values.Keys.Where(name => after.Values.ContainsKey(name) && !after.Keeps(name, before.Values[name]))
                )
                .Where(facts.IsCarried),
        ];
        if (names.Count == 0)
            return;
        _target.RestoreSettings();
        foreach (string name in names)
        {
            string value = before.Values[name];
            if (value != after.Values[name])
                Set(name, value);
            if (_target.State.IsSupervised)
                _target.State.Send(Request.Carry, $"{name} {Words.Quote(value)}");
        }
        // appendonly may have been turned on.
        _target.AwaitRewrite();
    }

    /// <summary>Gives the target a value that it had before.</summary>
    public void Restore(string name, string value)
    {
        Set(name, value);
        _target.AwaitRewrite();
    }

    private void Set(string name, string value)
    {
        // As plain commands, a rewritten append-only file omits the pending ids of deleted stream entries.
        if (name == "appendonly")
            _target.Override(Overrides.Preamble, "yes");
        if (name is WriteLock.CountName or WriteLock.LagName)
            WriteLock.Set(_target, name, Words.Number(value));
        else if (_target.Try("CONFIG", "SET", name, value).Error is string error)
            throw new HookException(
                $"The value of '{name}' cannot be copied to {_target.Label}. Change it with CONFIG SET, or state another: {error}"
            );
        // A server may silently limit a number. Other values it accepts or rejects, but versions spell them differently.
        else if (Words.Number(_target[name]) is var actual && long.TryParse(value, out long wanted) && actual != wanted)
            throw new HookException($"The setting '{name}' is {actual} in {_target.Label} instead of {wanted}. State its value.");
    }
}
