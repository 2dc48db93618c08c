using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Prepares the target for a copy, and lets a logical copy write to it while nobody else can.</summary>
internal sealed class CopyTarget(ServerPair servers)
{
    private const string CopyUser = "vmproxy-copy";
    private readonly Server _target = servers.Target;
    private (string User, string Password) _login = (servers.Options.User, servers.Target.Password);

    /// <summary>Call it before the target's data is replaced.</summary>
    public void Prepare()
    {
        Close();
        _target.RestoreSettings();
        _target.Refresh();
        if (servers.IsShadow)
            WriteLock.Unlock(_target);
        else if (_target.State.IsSupervised)
        {
            if (!_target.State.HasPartialCopy)
            {
                _target.Detach();
                _target.AwaitRewrite();
                _target.Persist();
                _target.RestoreSettings();
            }
            _target.State.Send(Request.Keep, servers.Options.Cutover.Id);
        }
        // This clears the credentials of an earlier attempt, before the source's own are copied.
        _target.Detach();
        new SettingsCopy(servers).Run();
        new UserCopy(servers).Run();
        // A copy makes the target rewrite its append-only file. As plain commands, that omits some pending ids of streams.
        _target.Override(Overrides.Preamble, "yes");
    }

    /// <summary>Replaces the lock with ACL rules that exist only in memory. If the copy fails, the server is restarted.</summary>
    public void Open()
    {
        if (!_target.State.IsSupervised || servers.IsShadow)
            WriteLock.Unlock(_target);
        else
        {
            _login = (CopyUser, $"{Guid.NewGuid()}");
            _target.Call("ACL", "SETUSER", CopyUser, "reset", "on", $">{_login.Password}", "~*", "&*", "+@all");
            foreach (string name in WriteLock.Of(_target).IsLocked ? _target.Call("ACL", "USERS").Except([CopyUser]) : [])
                _target.Call("ACL", "SETUSER", name, "-@write", "clearselectors");
        }
        _target.Override(WriteLock.CountName, "0");
    }

    public Loader Load(int replicas) => new(_target, _login.User, _login.Password, replicas);

    /// <summary>Many configurations hide FLUSHALL.</summary>
    public void Empty(Loader loader)
    {
        loader.Send("FUNCTION", "FLUSH");
        if (_target.HasCommand("FLUSHALL"))
        {
            loader.Send("FLUSHALL", "SYNC");
            return;
        }
        foreach ((int database, _) in _target.Refresh().Databases)
        {
            loader.Send("SELECT", $"{database}");
            foreach (string key in _target.Scan(database).SelectMany(keys => keys))
                loader.Send("DEL", key);
        }
    }

    public void Close()
    {
        if (_target.Call("ACL", "GETUSER", CopyUser)[0].Length == 0)
            return;
        _target.RestoreSettings();
        _target.Call("ACL", "LOAD");
        _target.Reconnect();
    }
}
