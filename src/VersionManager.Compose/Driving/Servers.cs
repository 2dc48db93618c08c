using System.Diagnostics;
using VersionManager.Compose.Docker;
using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Compose.Driving;

/// <summary>Starts the two servers of an upgrade, and holds the clients of the service's.</summary>
internal sealed class Servers(Engine engine, Project project, Sidecars sidecars, Goal goal, ClientHold hold, Terminal terminal)
{
    private long? _heldSince;

    /// <summary>How long new connections waited in each pause of this run.</summary>
    public List<TimeSpan> Pauses { get; } = [];

    /// <summary>Runs a command of root's agent.</summary>
    public AgentResponse ChangeVolume(AgentCommand command, Journal journal) =>
        sidecars.VolumeAgent(goal.Release.ImageId, journal.Volume).Call(command, journal);

    /// <summary>The service's container, if it has a version's image and data; it may be stopped.</summary>
    public Container? Find(Release release) =>
        project.Containers() is [Container only]
        && only.ImageId == release.ImageId
        && Path.TrimEndingDirectorySeparator(only.Data ?? "") == release.Data
        && only.Mounts.Any(mount => mount.Source == goal.Volume && mount.Target == release.Mount)
            ? only
            : null;

    /// <summary>Gives the service a container of the active version, whatever the file has, and waits for its server.</summary>
    public Container Serve(Journal journal)
    {
        bool isInFile = goal.Change is null && UpgradeDecision.Describes(goal.Release, journal.Active);
        Container? container = Find(journal.Active) ?? (isInFile ? Find(goal.Release) : null);
        // Docker also calls a container running that an interrupted run has left shutting down.
        if (container is not { IsRunning: true } || !BecomesReady(container, AgentCommand.ReadActiveStart, journal))
        {
            // Docker may be waiting to restart it.
            if (container is not null)
                engine.Stop(container);
            // Compose would replace an existing container with what the files have now.
            if (container is null || engine.Docker("start", container.Id).TryText() is null)
                project.Start(isInFile ? goal.Release : journal.Active, journal.Volume, isInFile);
            container = project.Containers().FirstOrDefault() ?? throw new HookException($"{project.Service.Name} was removed.");
            AwaitReady(container, AgentCommand.ReadActiveStart, journal);
        }
        ReadLogin(container);
        return container;
    }

    public void StartInactive(Journal journal, params string[] settings)
    {
        ChangeVolume(AgentCommand.GrantAccess, journal);
        AwaitReady(sidecars.StartServer(journal, settings), AgentCommand.ReadInactiveStart, journal);
    }

    /// <param name="action">What to do.</param>
    /// <param name="source">The service's container.</param>
    /// <param name="journal">An upgrade that has not switched.</param>
    public void Perform(ContainerAction action, Container source, Journal journal)
    {
        switch (action)
        {
            case ContainerAction.StopSource:
                engine.Stop(source);
                break;
            case ContainerAction.StartSource:
                engine.Run("start", source.Id);
                AwaitReady(engine.Find(source.Id)!, AgentCommand.ReadActiveStart, journal);
                break;
            default:
                Perform(action, journal);
                break;
        }
    }

    /// <summary>Stops or starts the target, whose data is being replaced.</summary>
    public void Perform(ContainerAction action, Journal journal)
    {
        if (action == ContainerAction.StopTarget)
            sidecars.StopServer();
        // A copy that is converted in the pause has the extensions' jobs, and must stay as it is until it has been compared.
        else if (action == ContainerAction.StartTarget)
            StartInactive(journal, journal.Converts ? ["--max_worker_processes=0"] : []);
    }

    public void SetRestartPolicy(Release release, string? policy)
    {
        if (policy is not null && Find(release) is { } container && container.RestartPolicy != policy)
            engine.Run("update", $"--restart={policy}", container.Id);
    }

    /// <summary>Stops the service's containers and the upgrade's server.</summary>
    public void StopAll() =>
        engine.Stop([.. project.Containers(), .. new[] { engine.Find(sidecars.ServerName) }.OfType<Container>()]);

    public void PrepareHold(Container server, Journal journal) =>
        hold.Prepare(server, journal.Profile!.Port, network => sidecars.Occupy(network, goal.Release.ImageId))
            .ForEach(terminal.Warn);

    public void Hold()
    {
        _heldSince = Stopwatch.GetTimestamp();
        hold.Start();
    }

    /// <summary>Also undoes the hold of an earlier process.</summary>
    /// <param name="holdsAgain">Whether a hold of the same addresses follows the copy.</param>
    public void Release(bool holdsAgain = false)
    {
        hold.Admit();
        if (_heldSince is long since)
        {
            Pauses.Add(Stopwatch.GetElapsedTime(since));
            terminal.Say($"  New connections waited up to {Pauses[^1].TotalSeconds:0.0} s");
        }
        _heldSince = null;
        hold.Unpin(holdsAgain);
        sidecars.Remove("placeholder");
    }

    private void AwaitReady(Container container, AgentCommand readStart, Journal journal)
    {
        if (!BecomesReady(container, readStart, journal))
            throw new HookException($"{container.Name} has stopped: {string.Join(' ', engine.Logs(container.Id, 6))}");
    }

    // A recovery takes as long as it needs, so only an exit of the container ends the wait.
    private bool BecomesReady(Container container, AgentCommand readStart, Journal journal)
    {
        for (int poll = 1; !container.HasStarted(ChangeVolume(readStart, journal).ReadySince); poll++, Thread.Sleep(10))
        {
            if (
                poll % 50 == 0
                && (engine.Find(container.Id) is not { IsRunning: true } now || now.StartedAt != container.StartedAt)
            )
                return false;
        }
        return true;
    }

    // The entry point reads a password file before it gives up root, so the file may be root's.
    private void ReadLogin(Container container)
    {
        foreach (string name in ((string[])["POSTGRES_USER", "POSTGRES_PASSWORD"]).Except(sidecars.Login.Keys))
        {
            string? value = container.Variable($"{name}_FILE") is [_, ..] file
                ? engine.Docker("exec", container.Id, "cat", "--", file).Text()
                : container.Variable(name);
            sidecars.Login[name] = value ?? "";
        }
    }
}
