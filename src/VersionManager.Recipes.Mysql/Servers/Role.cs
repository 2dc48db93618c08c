using MySqlConnector;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>What a server does while its version is active: the switches that are different meanwhile, and its primary.</summary>
internal sealed class Role(Dictionary<string, string> values)
{
    public static readonly string[] Acknowledging = ["rpl_semi_sync_replica_enabled", "rpl_semi_sync_slave_enabled"];
    public static readonly string[] SemiSynchronous =
    [
        .. Acknowledging,
        "rpl_semi_sync_source_enabled",
        "rpl_semi_sync_master_enabled",
    ];

    /// <summary>In the order of an activation.</summary>
    public static readonly string[] Switches =
    [
        .. SemiSynchronous,
        "super_read_only",
        "tx_read_only",
        "read_only",
        "event_scheduler",
    ];

    // MariaDB tolerates missing rows until its MEMORY tables are filled.
    private const string ApplierMode = "slave_exec_mode";

    public IReadOnlyDictionary<string, string> Values => values;

    public bool IsReplica => values["primary"] != "";

    public static Role Of(Session server) => new(new(Read(server)) { ["primary"] = Channel.ToPrimary(server).Peer });

    public static Role Load(StateFolder state) => new(StateFolder.Load(state.Fence));

    public static void TurnOff(Session server, params string[] switches) =>
        Array.ForEach(switches, name => Set(server, name, "OFF"));

    /// <summary>For a server whose event scheduler is off. Setting all is quicker than reading which differ.</summary>
    public void Apply(Session server, string[] switches)
    {
        foreach (
            string name in switches.Where(values.ContainsKey).Where(name => name != "event_scheduler" || values[name] == "ON")
        )
            Set(server, name, values[name]);
    }

    /// <summary>For a version that is activated before its MEMORY tables are filled. An option of its release wins.</summary>
    public void RestoreApplierMode(Session server, StateFolder state)
    {
        if (values.GetValueOrDefault(ApplierMode) is "STRICT" and var mode && server.Global(ApplierMode) != mode)
            server.Execute($"SET GLOBAL {ApplierMode} = ?", StateFolder.Load(state.Stated).GetValueOrDefault(ApplierMode, mode));
    }

    // A plugin that is missing is off.
    private static void Set(Session server, string name, string value)
    {
        if (value == "ON")
            server.Execute($"SET GLOBAL {name} = ON");
        else
            server.TryExecute(MySqlErrorCode.UnknownSystemVariable, $"SET GLOBAL {name} = OFF");
    }

    private static Dictionary<string, string> Read(Session server)
    {
        string[] names = server.Dialect == Dialect.MariaDb ? [.. Switches, ApplierMode] : Switches;
        return server.Pairs($"SHOW GLOBAL VARIABLES WHERE variable_name IN ('{string.Join("', '", names)}')");
    }
}
