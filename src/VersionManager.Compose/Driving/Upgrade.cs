using VersionManager.Compose.Docker;
using VersionManager.Compose.Plans;
using VersionManager.Kernel.Processes;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Compose.Driving;

/// <summary>The steps of an upgrade, and the way from each of them to a state in which clients are served.</summary>
/// <param name="project">The Compose project.</param>
/// <param name="workspace">Has the journal.</param>
/// <param name="servers">The two servers.</param>
/// <param name="sidecars">The upgrade's own containers.</param>
/// <param name="terminal">Gets the progress.</param>
internal sealed class Upgrade(Project project, Workspace workspace, Servers servers, Sidecars sidecars, Terminal terminal)
{
    /// <summary>Tests suspend the process once, at a step of the journal, or at a point that <c>Reach</c> names.</summary>
    public const string SuspendVariable = "VMCOMPOSE_SUSPEND_AT";

    // --max-pause does not count the time that Docker takes to stop and start containers.
    private static readonly TimeSpan ContainerRestarts = TimeSpan.FromSeconds(5);

    private string? _suspendAt = Environment.GetEnvironmentVariable(SuspendVariable);

    /// <summary>The folders of old data in the service's container, once an upgrade has finished.</summary>
    public string[] OldData { get; set; } = [];

    /// <summary>Copies and verifies the data, and pauses clients until the target has every write.</summary>
    /// <remarks>Call <see cref="Settle"/> afterwards, also after a failure.</remarks>
    public void Copy(Journal journal, TimeSpan maxPause, CancellationToken stop)
    {
        Container server = servers.Serve(journal);
        if (journal.UpgradeId is null)
        {
            servers.ChangeVolume(AgentCommand.CheckPlaces, journal);
            workspace.Save(journal = journal with { Step = Step.Configuring });
            Reach("Recorded");
            servers.ChangeVolume(AgentCommand.ReserveTargetPlace, journal);
            Reach($"{journal.Step}");
            Configure(journal, server);
        }
        try
        {
            CopyAndFence(journal, maxPause, stop);
        }
        catch (CopyException error) when (journal.CanFallBack(maxPause) && !stop.IsCancellationRequested)
        {
            terminal.Warn($"{error.Message} The upgrade goes on without replication.");
            sidecars.StopServerAgents();
            Advance(workspace.Load()!);
            CopyAndFence(journal with { Id = Journal.NewId(), Restarts = true }, maxPause, stop);
        }
    }

    private void CopyAndFence(Journal journal, TimeSpan maxPause, CancellationToken stop)
    {
        journal = Record(journal with { RestartPolicy = servers.Find(journal.Source)?.RestartPolicy }, Step.Copying);
        terminal.Say($"Copying to {journal.Target.Image} while {journal.Source.Image} serves");
        sidecars.Remove("watch");
        using (AgentProcess setup = sidecars.ServerAgent(journal, journal.Target))
            setup.Call(
                journal.UpgradeId is null ? AgentCommand.InitializeTarget : AgentCommand.CarryAccessRules,
                journal,
                stop: stop
            );
        AgentProcess agent = sidecars.ServerAgent(journal, journal.Newer);
        servers.StartInactive(journal);
        if (journal.RunsOlderPrograms)
            sidecars.ServerAgent(journal, journal.Source).Call(AgentCommand.ServePrograms, journal, stop: stop);
        CallCopy(() => agent.Call(AgentCommand.Precopy, journal, action => servers.Perform(action, journal), stop));
        Reach("Copied");

        if (!project.IsUnchanged() || servers.Find(journal.Source) is not { IsRunning: true } serving)
            throw new HookException($"{project.Service.Name} or its Compose file was changed during the copy.");
        terminal.Say("Switching");
        servers.PrepareHold(serving, journal);
        agent.Call(AgentCommand.CarryAccessRules, journal, stop: stop);
        agent.Call(AgentCommand.Checkpoint, journal, stop: stop);
        servers.Hold();
        CallCopy(() => CopyLastWrites(agent, journal, serving, maxPause));
        Reach("Fenced");
        // Some entry points delete data whose PG_VERSION is not theirs, so Docker must not start a closed source.
        servers.SetRestartPolicy(journal.Source, "no");
        servers.ChangeVolume(AgentCommand.CloseSource, journal);
        Reach("Closed");
        agent.Call(AgentCommand.ConfirmFence, journal, stop: CancellationToken.None);
        Record(journal, Step.Switching);
    }

    /// <summary>Starts to remove the way back. Call <see cref="Settle"/> afterwards.</summary>
    public void Finish(Journal journal) => Record(journal, Step.Finishing);

    /// <summary>Reverts what has not switched, and completes the rest. Returns the journal if the source follows.</summary>
    public Journal? Settle()
    {
        try
        {
            Journal? journal = workspace.Load();
            while (journal is { Step: not Step.Following })
                journal = Advance(journal);
            return journal;
        }
        finally
        {
            servers.Release();
        }
    }

    /// <summary>Starts again whatever has been stopped or removed while the source follows.</summary>
    public void KeepFollowing(Journal journal)
    {
        servers.ChangeVolume(AgentCommand.GrantAccess, journal);
        servers.Serve(journal);
        if (!journal.HasFollower)
            return;
        servers.StartInactive(journal);
        sidecars.StartWatch(journal);
    }

    private void Reach(string point)
    {
        if (point != _suspendAt)
            return;
        _suspendAt = null;
        ProcessCalls.Kill(Environment.ProcessId, Signals.Suspend);
    }

    private static void CallCopy(Action copy)
    {
        try
        {
            copy();
        }
        catch (HookException error)
        {
            throw new CopyException(error.Message);
        }
    }

    private void CopyLastWrites(AgentProcess agent, Journal journal, Container source, TimeSpan limit)
    {
        using var late = new CancellationTokenSource(journal.Converts ? limit + ContainerRestarts : limit);
        void Perform(ContainerAction action)
        {
            servers.Perform(action, source, journal);
            Reach($"{action}");
        }
        try
        {
            agent.Call(AgentCommand.FinalCopy, journal, Perform, late.Token);
        }
        catch (OperationCanceledException)
        {
            throw new HookException(
                $"The last writes were not copied in {limit.TotalSeconds} s. Try again, or raise --max-pause."
            );
        }
    }

    private Journal Record(Journal journal, Step step)
    {
        workspace.Save(journal = journal with { Step = step });
        Reach($"{step}");
        return journal;
    }

    private void Configure(Journal journal, Container server)
    {
        terminal.Say($"Restarting {project.Service.Name} with the settings for the copy");
        servers.ChangeVolume(AgentCommand.Configure, journal);
        servers.PrepareHold(server, journal);
        using (AgentProcess agent = sidecars.SurveyAgent(journal, server))
            agent.Call(AgentCommand.CheckpointUnconfigured, journal);
        servers.Hold();
        servers.Perform(ContainerAction.StopSource, server, journal);
        servers.Perform(ContainerAction.StartSource, server, journal);
        servers.Release(holdsAgain: servers.Find(journal.Source)?.Addresses.SetEquals(server.Addresses) == true);
    }

    private Journal? Advance(Journal journal) =>
        journal.Step switch
        {
            Step.Configuring => Unconfigure(journal),
            Step.Copying => journal.UpgradeId is null ? DiscardCopy(journal) : ResumeFollowing(journal),
            Step.Switching => Switch(journal),
            Step.CleaningUp => CleanUp(journal),
            Step.Finishing => Unfollow(journal),
            _ => Retire(journal),
        };

    private Journal? Unconfigure(Journal journal)
    {
        // Without the tombstones, a restarting container of the new image would create an empty database.
        if (servers.Find(journal.Source) is null)
            servers.StopAll();
        servers.ChangeVolume(AgentCommand.Revert, journal);
        servers.Serve(journal);
        workspace.DeleteJournal();
        return null;
    }

    private Journal DiscardCopy(Journal journal)
    {
        terminal.Say($"Discarding the copy; {journal.Source.Image} keeps the clients");
        AgentProcess? agent = null;
        try
        {
            // Clients may be waiting.
            agent = Reopen(journal);
        }
        catch (HookException)
        {
            // The copy may have filled the disk.
        }
        sidecars.Remove("server");
        servers.ChangeVolume(AgentCommand.DiscardTarget, journal);
        (agent ?? Reopen(journal)).Call(AgentCommand.TearDown, journal);
        return Record(journal, Step.Configuring);
    }

    private Journal ResumeFollowing(Journal journal)
    {
        terminal.Say($"{journal.Source.Image} keeps the clients");
        AgentProcess agent = Reopen(journal);
        Attempt(() => servers.StartInactive(journal));
        agent.Call(AgentCommand.Abort, journal);
        journal = Record(journal.ResumeFollowing(), Step.Following);
        Attempt(() => KeepFollowing(journal));
        return journal;
    }

    private AgentProcess Reopen(Journal journal)
    {
        servers.ChangeVolume(AgentCommand.ReopenSource, journal);
        AgentProcess agent = sidecars.ServerAgent(journal, journal.Newer);
        servers.Serve(journal);
        agent.Call(AgentCommand.LiftFence, journal);
        servers.Release();
        servers.SetRestartPolicy(journal.Source, journal.RestartPolicy);
        return agent;
    }

    private Journal Switch(Journal journal)
    {
        servers.StopAll();
        Reach("Stopped");
        servers.ChangeVolume(AgentCommand.Exchange, journal);
        return Record(journal, Step.CleaningUp);
    }

    private Journal CleanUp(Journal journal)
    {
        servers.Serve(journal);
        servers.Release();
        sidecars.StopServerAgents();
        sidecars.Remove("server");
        bool follows = false;
        // The target has the clients, whatever happens to the way back.
        bool isClean = Attempt(() =>
        {
            servers.StartInactive(journal);
            follows = sidecars.ServerAgent(journal, journal.Newer).Call(AgentCommand.Commit, journal).Follows!.Value;
        });
        if (!journal.IsForward)
            return Record(journal, Step.Finishing);
        if (!follows)
            sidecars.StopServer();
        if (!isClean)
            sidecars.ServerAgent(journal, journal.Newer).Call(AgentCommand.TearDown, journal);
        journal = Record(journal with { HasFollower = follows }, Step.Following);
        KeepFollowing(journal);
        return journal;
    }

    private Journal Unfollow(Journal journal)
    {
        sidecars.Remove("watch");
        servers.ChangeVolume(AgentCommand.GrantAccess, journal);
        servers.Serve(journal);
        AgentProcess agent = sidecars.ServerAgent(journal, journal.Newer);
        if (journal.IsForward)
            Attempt(() => agent.Call(AgentCommand.Unfollow, journal));
        agent.Call(AgentCommand.TearDown, journal);
        return Record(journal, Step.Retiring);
    }

    private Journal? Retire(Journal journal)
    {
        sidecars.StopServer();
        string[] retired = servers.ChangeVolume(AgentCommand.Retire, journal).Retired!;
        OldData = [.. retired.Select(path => Path.Join(journal.Target.Mount, path))];
        servers.Serve(journal);
        workspace.DeleteJournal();
        return null;
    }

    // For work on the version that has no clients.
    private bool Attempt(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (HookException error)
        {
            terminal.Warn($"The other version is not in sync, so switching to it will copy everything. {error.Message}");
            return false;
        }
    }

    /// <summary>The recipe's copy has failed, and not the work on containers around it.</summary>
    private sealed class CopyException(string message) : HookException(message);
}
