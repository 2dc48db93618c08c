using Npgsql;

namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>Lets the many short sessions of a phase share connections to the database postgres.</summary>
/// <remarks>
/// An idle connection keeps its database from being dropped, renamed or copied, so other databases get none. Npgsql's pool resets
/// a connection only at its next use, and would keep its locks and its name until then.
/// </remarks>
internal sealed class SessionPool
{
    private readonly List<(string Settings, Session Session)> _idle = [];
    private int _scopes;

    /// <summary>Shares connections until the result is disposed. The phase must not replace the database meanwhile.</summary>
    /// <remarks>A temporary replication slot would outlast its session, because DISCARD ALL does not drop it.</remarks>
    public IDisposable Share()
    {
        lock (_idle)
            _scopes++;
        return new Scope(this);
    }

    public Session Open(NpgsqlConnectionStringBuilder settings)
    {
        if (settings.Database != "postgres" || _scopes == 0)
            return new Session(settings);
        string key = settings.ConnectionString;
        Session? idle = Take(key);
        // The server may have restarted, or a teardown may have ended the session.
        if (idle?.Responds() == false)
        {
            idle.Dispose();
            idle = null;
        }
        Session session = idle ?? new Session(settings);
        return session.Lend(() => Return(key, session));
    }

    private Session? Take(string key)
    {
        lock (_idle)
        {
            int index = _idle.FindLastIndex(idle => idle.Settings == key);
            if (index < 0)
                return null;
            Session session = _idle[index].Session;
            _idle.RemoveAt(index);
            return session;
        }
    }

    private void Return(string key, Session session)
    {
        // This fails in a transaction, which closing then rolls back.
        bool isClean = session.Responds("DISCARD ALL");
        lock (_idle)
        {
            if (isClean && _scopes > 0)
                _idle.Add((key, session));
            else
                session.Dispose();
        }
    }

    private sealed class Scope(SessionPool pool) : IDisposable
    {
        public void Dispose()
        {
            lock (pool._idle)
            {
                if (--pool._scopes > 0)
                    return;
                pool._idle.ForEach(idle => idle.Session.Dispose());
                pool._idle.Clear();
            }
        }
    }
}
