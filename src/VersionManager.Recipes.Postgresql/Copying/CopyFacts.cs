using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>A property of an object that affects how it can be copied. The SQL scripts print these names.</summary>
internal enum Trait
{
    /// <summary>A table without a key has a dropped column. A dump does not carry that.</summary>
    DroppedColumn,

    /// <summary>Older rows lack a column that identifies them, and read its default.</summary>
    AddedDefault,

    /// <summary>A table without a key has an index whose build has failed. A dump does not carry that.</summary>
    InvalidIndex,

    GeneratedColumn,
    LtreeIndex,
    BpcharIndex,
    IntervalIndex,
    AclColumn,
    RegColumn,
    CatalogRowColumn,
    Conversion,

    /// <summary>The target offers an extension, but not the library of the source's version.</summary>
    MissingLibrary,

    /// <summary>The same for TimescaleDB, of which a dump needs the same version too.</summary>
    TimescaleVersion,

    // KnownBugs says why a later version rejects these.
    NullableChild,
    RemovedBuiltIn,
    KeyCollation,
    PostfixOperator,
    ArrayFunction,
    SequenceColumn,
    IntervalText,
    EmptyLexeme,
    NonAsciiChar,
    GeneratedChild,
    PartitionIdentity,
    ForeignKeyCollation,
    UnloggedReference,
    NotNullName,

    /// <summary>An extension has tables, and the target would create another version of it.</summary>
    ExtensionTables,

    TransactionId,
    WalPosition,
    LargeObject,

    /// <summary>A column of type oid refers to tables, types or roles.</summary>
    CatalogOid,
}

/// <summary>An object of the source. Only tables have a size.</summary>
internal sealed record ObservedObject(Trait Trait, string Name, long Bytes = 0, long Database = 0);

/// <summary>What <see cref="CopyDecision"/> needs to know. Versions are values of server_version_num.</summary>
internal sealed record CopyFacts(int SourceVersion, int TargetVersion, bool IsForward, IReadOnlyList<ObservedObject> Objects)
{
    public bool WantsReverseReplication { get; init; } = true;

    public long PauseCopyBytes { get; init; } = 16 << 20;

    /// <summary>How far the target's counters are behind the source's.</summary>
    public Counters Lag { get; init; }

    public bool HasHigherWalPosition { get; init; }

    public Func<string, bool> Accepts { get; init; } = _ => false;

    public Consent Consent { get; init; } = Consent.None;

    /// <summary>Whether the copy will become a follower.</summary>
    public bool IsRebuild { get; init; }

    public IReadOnlyList<RoleCode> Code { get; init; } = [];

    /// <param name="servers">The source and the target.</param>
    /// <param name="standsFor">The later version that an older target stands in for.</param>
    public static CopyFacts Observe(ServerPair servers, int? standsFor = null)
    {
        using Session source = servers.Source.Open();
        using Session target = servers.Target.Open();
        string extensions = target.Value<string>(
            "SELECT json_object_agg(name, default_version)::text FROM pg_available_extensions"
        );
        string libraries = target.Value<string>(File.ReadAllText(Options.SqlFile("list-libraries")));
        bool isUpgrade = servers.Source.Major < servers.Target.Major || standsFor is not null;
        // Only a check judges what the target has removed.
        string? removed = isUpgrade && servers.Hook["VM_PHASE"] != "precopy" ? RemovedBuiltIns(source, target) : null;
        // A template's objects matter only to pg_upgrade.
        List<Database> databases = servers.Source.Databases().FindAll(each => servers.Cutover.IsForward || !each.IsTemplate);
        var objects = new (List<ObservedObject> Traits, List<RoleCode> Code)[databases.Count];
        Concurrently.ForEach([.. databases.Index()], Connections.Parallelism(3, source), each =>
            objects[each.Index] = Read(servers, each.Item, extensions, libraries, removed)
        );
        const string Version = "SELECT current_setting('server_version_num')::int";
        return new(
            source.Value<int>(Version),
            standsFor ?? target.Value<int>(Version),
            servers.Cutover.IsForward,
            [.. objects.SelectMany(found => found.Traits)]
        )
        {
            WantsReverseReplication = servers.Options.WantsReverseReplication && !servers.Cutover.IsShadow,
            PauseCopyBytes = (long)servers.Options.PauseCopyMegabytes << 20,
            Lag = Counters.Lag(source, target),
            HasHigherWalPosition = servers.Target.WalPosition() > servers.Source.WalPosition(),
            Accepts = servers.Options.Accepts,
            Consent = servers.Hook.Consent,
            IsRebuild = servers.Cutover.IsRebuild,
            Code = [.. objects.SelectMany(found => found.Code)],
        };
    }

    public IEnumerable<ObservedObject> With(Trait? trait) => Objects.Where(found => found.Trait == trait);

    /// <summary>The source's rows of built-ins.sql that the target lacks, as JSON.</summary>
    private static string RemovedBuiltIns(Session source, Session target)
    {
        string builtIns = File.ReadAllText(Options.SqlFile("built-ins"));
        return source.Value<string>(
            $"""
            SELECT coalesce(json_agg(json_build_object('name', name, 'pattern', pattern)), '[]')::text FROM ({builtIns}) own
            WHERE key NOT IN (SELECT json_array_elements_text($1::json))
            """,
            target.Value<string>($"SELECT json_agg(key)::text FROM ({builtIns}) own")
        );
    }

    private static (List<ObservedObject>, List<RoleCode>) Read(
        ServerPair servers,
        Database database,
        string extensions,
        string libraries,
        string? removed
    )
    {
        Tool psql = RoleCode.Query(servers.Source, database).WithVariable("TARGET_EXTENSIONS", extensions);
        psql = psql.WithVariable("TARGET_LIBRARIES", libraries).Scripts("observe");
        if (removed is not null)
            psql = psql.WithVariable("REMOVED_BUILT_INS", removed).Scripts("incompatible");
        string[] lines = servers.Source.Examine(database.Name, psql).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        IEnumerable<ObservedObject> traits =
            from line in lines.Skip(1)
            let parts = line.Split('|', 3)
            let bytes = long.Parse(parts[1], CultureInfo.InvariantCulture)
            select new ObservedObject(Enum.Parse<Trait>(parts[0]), parts[2], bytes, database.Oid);
        return ([.. traits], RoleCode.Parse(lines[0], database));
    }
}
