using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>The process that the operator has named by its unit or port. Its id is 0 if there is none.</summary>
internal sealed record Candidate(string? Unit, int Port, bool HasSystemd, int Id, string Name)
{
    public static readonly Rule UnitWithoutSystemd = Rule.Refusal("The host has no systemd.", "Name the server with -Port.");
    public static readonly Rule UnitNotRunning = Rule.Refusal("{unit} is not running.");
    public static readonly Rule NoServerAtPort = Rule.Refusal(
        "No redis-server or valkey-server listens on port {port}.",
        ServerFacts.NameTheServer
    );
    public static readonly Rule OtherProgram = Rule.Refusal(
        "The unit runs {program}, not redis-server or valkey-server.",
        ServerFacts.NameTheServer
    );

    public static Candidate Of(ServerSearch search) =>
        new(search.Unit, (int)Words.Number(search.Port), search.HasSystemd, search.Process?.Id ?? 0, search.Process?.Name ?? "");

    public IEnumerable<Finding> Check() =>
        Service.Programs.Contains(Name) ? []
        : Unit is null ? [NoServerAtPort.Of(Port)]
        : !HasSystemd ? [UnitWithoutSystemd.Of()]
        : Id == 0 ? [UnitNotRunning.Of(Unit)]
        : [OtherProgram.Of(Name)];
}
