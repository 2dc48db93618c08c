using System.Text.Json.Nodes;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Checking;

/// <summary>Judges the switch of a cluster that Patroni manages.</summary>
internal sealed class PatroniDecision(SwitchRequest request, PatroniFacts facts)
{
    public static readonly Rule NotRunByPatroni = Rule.Refusal(
        "POSTGRES_PATRONI is set, but Patroni does not run version {version}"
    );
    public static readonly Rule PatroniPausedAtSwitch = Rule.Refusal(
        "Patroni is paused",
        "(resume it in the active version's scope)"
    );
    public static readonly Rule PatroniDropsRecipeSlots = Rule.Refusal(
        "Patroni would drop the recipe's slots",
        "(add {plugin: pgoutput} and {name: {slot}} to ignore_slots)"
    );
    public static readonly Rule PatroniRetainsWal = Rule.Refusal(
        "Patroni's permanent slots would retain WAL in the inactive version",
        "(move them to ignore_slots, where they do not fail over, until that version is stopped)"
    );
    public static readonly Rule PatroniScriptAtSwitch = Rule.Refusal(
        "Patroni would run {script} in the inactive version too",
        "(remove that setting)"
    );
    public static readonly Rule ReleaseLacksRestPort = Rule.Refusal(
        "the newer release lacks Patroni's REST port",
        "(add {port} to -Port)"
    );
    public static readonly Rule PatroniStrictAtSwitch = Rule.Refusal(
        "while no standby is up, synchronous_mode_strict takes the other version on the same host for one",
        "(name that setting in POSTGRES_ACCEPT_CHANGES)"
    );
    public static readonly Rule GuestCannotReadStore = Rule.Refusal(
        "the newer guest cannot read Patroni's configuration store",
        "({error}; a store on this host needs -HostPort)"
    );
    public static readonly Rule PatroniPredatesTarget = Rule.Refusal(
        "Patroni {version} predates PostgreSQL {major}",
        "(install {needed} or newer)"
    );
    public static readonly Rule PatroniScopeChanges = Rule.Warning(
        Harm.None,
        "Version {version} has its own Patroni scope, which SHOW cluster_name gives after the switch.",
        "Pass it to patronictl, and to programs that read the leader key, such as vip-manager. The REST port follows by itself."
    );
    public static readonly Rule PatroniWeakensFence = Rule.Warning(
        Harm.None,
        "Patroni controls synchronous commits, so the stale version can acknowledge a BEGIN READ WRITE from inside its guest."
    );
    public static readonly Rule PatroniOverridesRelease = Rule.Warning(
        Harm.None,
        "Patroni overrides these settings of the release: {settings}."
    );

    private static readonly string[] Scripts = ["callbacks", "pre_promote", "before_stop"];
    private readonly JsonObject _dynamic = facts.Dynamic;

    /// <summary>The first Patroni that knows a major version; null for any.</summary>
    public static Version? Needed(int major) =>
        major switch
        {
            < 16 => null,
            16 => new(3, 0, 3),
            17 => new(3, 3, 3),
            _ => new(4, 0, 7),
        };

    public Finding[] Findings() =>
        [
            .. NotRunByPatroni.OfEach(facts.Unmanaged),
            .. PatroniPausedAtSwitch.When(IsOn(_dynamic["pause"])),
            .. PatroniDropsRecipeSlots.When(
                !PatroniCluster.Ignores(_dynamic, ("plugin", "pgoutput"), ("type", "logical"))
                    || !PatroniCluster.Ignores(_dynamic, ("name", ReverseReplication.FollowerSlot)),
                ReverseReplication.FollowerSlot
            ),
            .. PatroniRetainsWal.When(IsSet(_dynamic["slots"])),
            .. PatroniScriptAtSwitch.OfEach(
                Scripts.Where(script => IsSet(_dynamic["postgresql"]?[script]) || IsSet(facts.Local["postgresql"]?[script]))
            ),
            .. PatroniScopeChanges.When(!facts.IsStandby, request.To),
            .. request.IsForward ? Upgrade() : [],
        ];

    private static bool IsOn(JsonNode? value) => $"{value}".ToLowerInvariant() is "true" or "on" or "yes" or "1";

    private static bool IsSet(JsonNode? value) => value is JsonValue or JsonObject { Count: > 0 };

    private Finding[] Upgrade()
    {
        string port = "tcp/" + $"{facts.Local["restapi"]?["listen"]}".Split(':')[^1];
        Version? needed = Needed(facts.TargetMajor);
        List<string> overridden =
        [
            .. PatroniCluster
                .Parameters(_dynamic)
                .Concat(PatroniCluster.Parameters(facts.Local))
                .Concat(["max_connections", "max_locks_per_transaction", "max_prepared_transactions", "max_worker_processes"])
                .Intersect(facts.ReleaseSettings, StringComparer.OrdinalIgnoreCase),
        ];
        return
        [
            .. StandbyDecision.DataNotReplaceable.When(facts.BackupObstacle is not null, facts.BackupObstacle),
            .. ReleaseLacksRestPort.When(facts.Ports?.Contains(port) == false, port),
            .. PatroniStrictAtSwitch.When(
                IsOn(_dynamic["synchronous_mode_strict"]) && !request.Accepts("synchronous_mode_strict")
            ),
            .. GuestCannotReadStore.When(facts.StoreError is not null, facts.StoreError?.TrimEnd('.')),
            .. PatroniPredatesTarget.When(
                facts.Program is not null && facts.Program < needed,
                facts.Program,
                facts.TargetMajor,
                needed
            ),
            .. PatroniWeakensFence.When(!facts.IsStandby && (_dynamic["synchronous_mode"] is not null || facts.SetsSynchronous)),
            .. PatroniOverridesRelease.When(!facts.IsStandby && overridden.Count > 0, overridden),
        ];
    }
}
