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
    private readonly Server? _prepared = options.Hook.Prepared.Take<Server>(SourceName(options.Hook));

    public Options Options => options;

    public Hook Hook => options.Hook;

    public Cutover Cutover { get; } = new(options.Hook);

    public StateFolder OwnState { get; } = new(options.State);

    public Server Source => _prepared ?? (Cutover.RunsInTarget ? _other : _own);

    public Server Target => Cutover.RunsInTarget ? _own : _other;

    public StateFolder SourceState => Cutover.RunsInTarget ? _older : OwnState;

    public StateFolder TargetState => Cutover.RunsInTarget ? OwnState : _older;

    public string From => Cutover.From;

    public string To => Cutover.To;

    /// <summary>The older release's hooks run while the newer guest is down, and cannot reach that one.</summary>
    public bool ReachesTarget => Cutover.RunsInTarget || !Cutover.IsForward;

    public bool ReachesSource => !Cutover.RunsInTarget || Cutover.IsForward;

    /// <summary>Logs in to the source for the hooks of the pause. The target starts only in the pause.</summary>
    public static void Prepare(Hook hook)
    {
        if (!new Cutover(hook).RunsInNewer)
            return;
        Server source = new VersionPair(Options.OfHook(hook)).Source;
        source.RequireRoot();
        hook.Prepared.Add(SourceName(hook), source);
    }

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
        // The next hook needs the source, too.
        if (_prepared is not null && Hook["VM_PHASE"] is "pause" or "final")
            Hook.Prepared.Add(SourceName(Hook), _prepared);
        else
            _prepared?.Dispose();
    }

    private static string SourceName(Hook hook) => $"source of {hook["VM_CUTOVER_ID"]}";
}
