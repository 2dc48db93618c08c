using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>What a finished pre-copy leaves for the later phases of its cutover.</summary>
/// <param name="Method">How the target got its data.</param>
/// <param name="Streamed">The source's databases, except templates.</param>
/// <param name="Baseline">The source's state that is not replicated.</param>
internal sealed record CopyPlan(CopyMethod Method, List<Database> Streamed, Baseline Baseline)
{
    /// <summary>The application names of the standbys that stream from the source.</summary>
    public List<string> Standbys { get; init; } = [];

    public List<CarriedSlot> Consumers { get; init; } = [];

    /// <summary>The dynamic configuration that the target has got from the source, if Patroni manages them.</summary>
    public string? Patroni { get; init; }

    /// <summary>Set if the target is ready to be followed after the switch.</summary>
    public FollowState? WayBack { get; init; }

    public static CopyPlan? Load(ServerPair servers) => StateJson.Load(File(servers), StateJson.Default.CopyPlan);

    public static string File(ServerPair servers) => Path.Join(servers.Work, "plan.json");

    /// <summary>The name of a source's database on the target, before the final copy.</summary>
    public string CopyOf(Database database) => Method == CopyMethod.Logical ? database.Staged() : database.Name;

    public void Save(ServerPair servers) => StateJson.Save(File(servers), this, StateJson.Default.CopyPlan, isDurable: true);
}

/// <summary>The reverse replication that follows a switch. It is kept in the newer version's first state folder.</summary>
/// <param name="Cutover">The id of that switch. Slots and schemas are labelled with it.</param>
/// <param name="Streamed">The newer server's databases, except templates.</param>
/// <param name="Baseline">The newer server's state that is not replicated.</param>
internal sealed record FollowState(string Cutover, List<Database> Streamed, Baseline Baseline)
{
    public int Format { get; init; } = 1;

    /// <summary>The newer server's WAL position after the final copy, and before any client's write.</summary>
    public string? Start { get; init; }

    /// <summary>See <see cref="CarriedObject.Version"/>.</summary>
    public string Salt { get; set; } = RandomNumberGenerator.GetHexString(32);

    public bool IsSubscribed { get; init; }

    /// <summary>Why the older version no longer follows. Nothing resumes replication once this is set.</summary>
    public string? Ended { get; init; }

    /// <summary>The tables that differed, if that is why it has ended.</summary>
    public string? Differences { get; init; }

    /// <summary>Whether both servers are rid of the recipe's objects again.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>
    /// The position that the older server had confirmed when it was first seen not to be streaming, and that time.
    /// </summary>
    public Stall? Stall { get; init; }

    public static string File(Options options) => Path.Join(options.State, "reverse-replication.json");

    public static FollowState? Load(string file) =>
        StateJson.Load(file, StateJson.Default.FollowState) is { Format: 1 } state ? state : null;

    public string SlotPrefix() => $"vmproxy_cutover_{Cutover}_back_";

    public void Save(string file, bool isDurable = true) => StateJson.Save(file, this, StateJson.Default.FollowState, isDurable);
}

internal sealed record Stall(string Position, DateTimeOffset Since);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(CopyPlan))]
[JsonSerializable(typeof(FollowState))]
internal sealed partial class StateJson : JsonSerializerContext
{
    /// <summary>A missing or damaged file gives null, after which callers copy everything again.</summary>
    public static T? Load<T>(string file, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(Files.ReadOrEmpty(file), type);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // The serializer escapes everything but ASCII, so its output is raw text too.
    public static void Save<T>(string file, T value, JsonTypeInfo<T> type, bool isDurable) =>
        Files.Replace(file, JsonSerializer.Serialize(value, type), isDurable);
}
