using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>Keeps the sessions of the final copy open from the pre-copy to the pause, in a process that outlives hooks.</summary>
internal sealed class PreparedFinalCopy
{
    private FinalCopy? _prepared;

    /// <summary>Every command ends the prepared sessions, after it has used them or because they are no longer needed.</summary>
    public void Handle(string command, ServerPair servers, CancellationToken killed)
    {
        using FinalCopy? prepared = Interlocked.Exchange(ref _prepared, null);
        switch (command)
        {
            case ManagerCommands.PrepareFinal:
                prepared?.Dispose();
                _prepared = FinalCopy.Open(servers, warmsUp: true, killed);
                break;
            case ManagerCommands.Final when prepared?.CanRun(servers.Cutover) == true:
                prepared.Run(servers.Hook, killed);
                break;
            case ManagerCommands.Final:
                prepared?.Dispose();
                using (FinalCopy final = FinalCopy.Open(servers, warmsUp: false, killed))
                    final.Run(servers.Hook, killed);
                break;
        }
    }
}
