using System.Collections.Concurrent;
using System.Text.Json;
using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Compose.Agents;

/// <summary>Runs vmcompose's commands inside a container. Passwords arrive with them on standard input.</summary>
internal sealed class Agent(Hook start)
{
    private readonly VolumeLayout _layout = VolumeLayout.InContainer;
    private readonly ServerSwitch _switch = new();

    /// <summary>Never returns. The process exits at the end of its input, even in a command, because vmcompose is gone.</summary>
    public int Serve(TextReader input)
    {
        using BlockingCollection<string> requests = [];
        new Thread(() =>
        {
            while (input.ReadLine() is string line)
                requests.Add(line);
            Environment.Exit(0);
        }).Start();
        while (true)
        {
            AgentRequest request = JsonSerializer.Deserialize(requests.Take(), ComposeJson.Default.AgentRequest)!;
            start.Print(request.Marker + JsonSerializer.Serialize(Respond(request), ComposeJson.Default.AgentResponse));
        }
    }

    private AgentResponse Respond(AgentRequest request)
    {
        Hook hook = start.With(request.Variables.UnionBy(start.Variables, pair => pair.Key).ToDictionary());
        try
        {
            return request.Command switch
            {
                AgentCommand.ProbeImage => new() { Image = ImageProbe.Run() },
                AgentCommand.FindData => new() { Data = new VolumeAccess(_layout).FindData() },
                < AgentCommand.Survey => ChangeVolume(request.Command, request.Journal!),
                _ => ChangeServers(request.Command, request.Journal!, hook),
            };
        }
        catch (Exception error)
        {
            string message = Hook.IsExpected(error) ? error.Message : error.ToString();
            return new() { Error = hook.Activity is null ? message : $"{hook.Activity}: {message}" };
        }
    }

    private AgentResponse ChangeVolume(AgentCommand command, Journal journal)
    {
        var access = new VolumeAccess(_layout);
        ImageFacts owner = journal.Active.Facts;
        access.RequireNoLinks(journal);
        if (command == AgentCommand.CheckActiveData)
            return new() { HasData = new DataVolume(_layout, journal).HasActiveData() };
        if (command >= AgentCommand.GrantAccess)
            access.Grant(journal, owner);
        AgentResponse response = new();
        VolumeAccess.AsOwner(owner, () => response = ChangeData(command, journal));
        if (command is AgentCommand.Revert or AgentCommand.Retire)
        {
            access.Prune(_layout.Work);
            access.Prune(_layout.Served(journal.Inactive));
        }
        return response;
    }

    private AgentResponse ChangeData(AgentCommand command, Journal journal)
    {
        var volume = new DataVolume(_layout, journal);
        switch (command)
        {
            case AgentCommand.ReadActiveStart:
                return new() { ReadySince = DataVolume.ReadySince(_layout.Served(journal.Active)) };
            case AgentCommand.ReadInactiveStart:
                return new() { ReadySince = DataVolume.ReadySince(_layout.Aside(journal.Inactive)) };
            case AgentCommand.CheckPlaces:
                volume.RequireFreeTargetPlace();
                break;
            case AgentCommand.ReserveTargetPlace:
                volume.ReserveTargetPlace();
                break;
            case AgentCommand.Configure:
                ServerConfiguration.Add(_layout.Served(journal.Source), journal.Profile!.Settings, journal.Source.Facts.Major);
                Directory.CreateDirectory(_layout.State(journal.Newer));
                break;
            case AgentCommand.CloseSource:
                volume.CloseSource();
                break;
            case AgentCommand.ReopenSource:
                volume.ReopenSource();
                break;
            case AgentCommand.DiscardTarget:
                volume.DiscardTarget();
                break;
            case AgentCommand.Exchange:
                volume.Exchange();
                break;
            case AgentCommand.Revert:
                volume.Revert();
                break;
            case AgentCommand.Retire:
                return new() { Retired = volume.Retire(TimeProvider.System.GetUtcNow()) };
        }
        return new();
    }

    private AgentResponse ChangeServers(AgentCommand command, Journal journal, Hook hook)
    {
        switch (command)
        {
            case AgentCommand.Survey:
                return new() { Profile = new SourceSurvey(hook, journal).Run() };
            case AgentCommand.CheckpointUnconfigured:
                new SourceSurvey(hook, journal).Connect().Source.Execute("CHECKPOINT");
                break;
            case AgentCommand.InitializeTarget:
                TargetSetup.Initialize(hook, journal, _layout.Aside(journal.Target));
                break;
            case AgentCommand.CarryAccessRules:
                ServerSwitch.CarryAccessRules(journal);
                break;
            case AgentCommand.Precopy:
                _switch.Precopy(hook);
                break;
            case AgentCommand.Checkpoint:
                ServerSwitch.Checkpoint(hook, journal);
                break;
            case AgentCommand.FinalCopy:
                _switch.FinalCopy(hook, journal);
                break;
            case AgentCommand.ConfirmFence:
                _switch.ConfirmFence(hook, journal);
                break;
            case AgentCommand.LiftFence:
                ServerSwitch.LiftFence(hook, journal);
                break;
            case AgentCommand.Abort:
                ServerSwitch.Abort(hook);
                break;
            case AgentCommand.Commit:
                return new() { Follows = ServerSwitch.Commit(hook) };
            case AgentCommand.Unfollow:
                ServerSwitch.Unfollow(hook);
                break;
            case AgentCommand.TearDown:
                ServerSwitch.TearDown(hook, journal);
                break;
        }
        return new();
    }
}
