namespace VersionManager.Fleet;

/// <summary>The argument of a gate script.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The new version.</param>
/// <param name="Phase">Canary, Wave, Bake, BeforeSwitch for a cutover, or Rehearsal.</param>
/// <param name="Step">The step's number in the plan, from 1.</param>
/// <param name="Node">The names of the step's nodes in this session, without those that failed.</param>
/// <param name="Address">Their IPv4 addresses, in the same order.</param>
/// <param name="Percent">The share of their clients that the new version gets.</param>
/// <param name="Headers">The request header that selects the canary, if there is one.</param>
public sealed record GateContext(
    string Application,
    Version Version,
    string Phase,
    int Step,
    string[] Node,
    string[] Address,
    int Percent,
    Dictionary<string, string> Headers
);
