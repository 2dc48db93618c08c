using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>The source and the target of a cutover, as a hook on one node sees them.</summary>
internal sealed class VersionPair(Options options) : IDisposable
{
    private readonly Server _own = new(options);
    private readonly Server _other = new(options, options.OtherGuest);
    private readonly StateFolder _older = new(options.OlderState);

    public Options Options => options;

    public Hook Hook => options.Hook;

    public Cutover Cutover { get; } = new(options.Hook);

    public StateFolder OwnState { get; } = new(options.State);

    public Server Source => Cutover.RunsInTarget ? _other : _own;

    public Server Target => Cutover.RunsInTarget ? _own : _other;

    public StateFolder SourceState => Cutover.RunsInTarget ? _older : OwnState;

    public StateFolder TargetState => Cutover.RunsInTarget ? OwnState : _older;

    public string From => Cutover.From;

    public string To => Cutover.To;

    /// <summary>The older release's hooks run while the newer guest is down, and cannot reach that one.</summary>
    public bool ReachesTarget => Cutover.RunsInTarget || !Cutover.IsForward;

    public bool ReachesSource => !Cutover.RunsInTarget || Cutover.IsForward;

    /// <summary>Call it when every member has restored. Only one of them stands, so that the vote is not split.</summary>
    public void StartElection()
    {
        if (Cutover.Members.FirstOrDefault() != options.OwnAddress)
            return;
        if (Attempt.Failure(() => TargetState.Control.Request("elect")) is string cause)
            Hook.Print($"Waiting for etcd's election timeout. {cause}");
    }

    public void Dispose()
    {
        _own.Dispose();
        _other.Dispose();
    }
}
