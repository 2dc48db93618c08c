using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>Sessions with the source and the target on this node, from the newer version's guest.</summary>
internal sealed class ServerPair(Hook hook, bool isPooled = false) : IDisposable
{
    private Session? _source;
    private Session? _target;

    public Hook Hook => hook;

    public Cutover Cutover { get; } = new(hook);

    public int MaxPauseMilliseconds => new Option("VM_MAX_PAUSE_MS", "5000", "set by the daemon").Number(hook);

    public StateFolder SourceState => State(isOwn: !Cutover.RunsInTarget);

    public StateFolder TargetState => State(isOwn: Cutover.RunsInTarget);

    /// <summary>The folder of the source's binary log.</summary>
    public string SourceLogs =>
        StateFolder.Load(SourceState.Login).GetValueOrDefault("logState", "0") is var index && Cutover.RunsInTarget
            ? Path.Join(hook.Require("VM_PREDECESSOR_STATE"), $"{Number(index)}")
            : hook.Require("VM_STATE").Split(':')[Number(index)];

    /// <summary>The check refuses servers of different kinds.</summary>
    public Dialect Dialect => Source.Dialect;

    public Session Source => _source ??= OpenSource();

    public Session Target => _target ??= TargetServer.Open();

    public Server TargetServer => ServerOf(Cutover.To, isOwn: Cutover.RunsInTarget);

    private Server SourceServer => ServerOf(Cutover.From, isOwn: !Cutover.RunsInTarget);

    /// <summary>The source, as the target's guest reaches it.</summary>
    public Server SourceForTarget => SourceState.ServerAt($"Version {Cutover.From}", hook.Require("VM_PREDECESSOR_ADDRESS"));

    /// <summary>The name of a lock on the newer version's primary. It is held once the target's primary has its copy.</summary>
    public string ReadyLock => $"vmproxy {Cutover.Id}";

    public Role SourceRole => File.Exists(SourceState.Fence) ? Role.Load(SourceState) : Role.Of(Source);

    public bool TargetHasCopy => Files.ReadOrEmpty(TargetState.Lineage) == File.ReadAllText(SourceState.Lineage);

    /// <summary>Why replication cannot make the target equal to the source, or null if it can.</summary>
    public string? FindGap()
    {
        if (!TargetHasCopy)
            return $"{Target.Name} has no copy of the data.";
        // A replica's target can be a little ahead, if it has followed its own primary.
        string executed = Target.Executed;
        for (int second = 0; second < 2 && Source.Lacks(executed) != ""; second++)
            Source.Reaches(executed);
        if (Source.Lacks(executed) != "")
            return $"{Target.Name} has transactions that {Cutover.From} lacks: {Source.Lacks(executed)}.";
        return Dialect.HasPurged(Source, Target) ? $"{Source.Name} has purged binary logs that {Cutover.To} needs." : null;
    }

    /// <summary>A further session, which the caller disposes.</summary>
    public Session OpenSource() => SourceServer.Open();

    /// <summary>Restores the recipe's accounts if a dump has replaced them, and then closes the sessions. For hooks.</summary>
    public bool RepairAccounts()
    {
        bool[] repaired = [RepairAccount(SourceServer, SourceState), RepairAccount(TargetServer, TargetState)];
        if (repaired.Contains(true))
            Dispose();
        return repaired.Contains(true);
    }

    /// <summary>A file about the target's data. A copy that may still be reverted has its own.</summary>
    public string CopyMarker(string name) => new Options(Hook).State[File.Exists(TargetState.Unverified) ? $"new-{name}" : name];

    /// <summary>Closes the sessions. The next use opens them again.</summary>
    public void Dispose()
    {
        _source?.Dispose();
        _target?.Dispose();
        _source = _target = null;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private StateFolder State(bool isOwn) =>
        isOwn ? new Options(hook).State : new(Path.Join(hook.Require("VM_PREDECESSOR_STATE"), "0"));

    private Server ServerOf(string version, bool isOwn)
    {
        string address = isOwn ? Server.Loopback : hook.Require("VM_PREDECESSOR_ADDRESS");
        return State(isOwn).ServerAt($"Version {version}", address) with { IsPooled = isPooled };
    }

    private bool RepairAccount(Server server, StateFolder state)
    {
        bool IsDenied() => Server.IsDenial(server.TryLogIn());
        if (!IsDenied())
            return false;
        try
        {
            state.Send(ManagerCommands.RestoreAccount, hook);
        }
        catch (HookException error)
        {
            // Earlier recipes lack the command, but each start creates the account.
            hook.Print(error.Message);
        }
        if (IsDenied() && File.Exists(state.Fence))
            state.Send(ManagerCommands.Restart, hook);
        if (IsDenied())
            throw new HookException(
                $"{server.Name} denies the account {Server.Account}. {FrontEnd.Current.Restart} creates it again."
            );
        return true;
    }
}
