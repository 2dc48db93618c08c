using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>Compares the definitions, owners, privileges and comments of a database with those of its copy.</summary>
/// <remarks>
/// Versions differ in their built-in objects and extensions. The first comparison records how, and later ones report any change.
/// </remarks>
internal sealed class CatalogComparison(ServerPair servers, Database database, string copy)
{
    // A definition, then its owner, and then its privileges.
    private const int RepairRounds = 3;

    // Printing a view locks its tables. In a deadlock, the source's session gives up long before a client does.
    private const string YieldToClients = "SET lock_timeout = '100ms'";

    private const string Identify = """
        SELECT system_identifier || '.' || oid FROM pg_control_system(), pg_database WHERE datname = current_database()
        """;

    private int LowerMajor => Math.Min(servers.Source.Major, servers.Target.Major);

    /// <summary>Whether a comparison has failed because of a client's lock, or an object that was dropped meanwhile.</summary>
    public static bool IsTransient(Exception error) =>
        error is SqlException { State: "55P03" or "40P01" or "42P01" or "42704" or "XX000" };

    /// <summary>The tables whose rows differ, among those that are not streamed.</summary>
    public static string[] DifferentRows(Tool sourcePsql, Tool targetPsql)
    {
        (string source, string target) = ("", "");
        Concurrently.Run(
            () => source = sourcePsql.Scripts("checksums").Run(),
            () => target = targetPsql.Scripts("checksums").Run()
        );
        return [.. source.Split('\n').Except(target.Split('\n')).Select(line => RawText.Decode(line.Split('|', 3)[^1]))];
    }

    /// <summary>Gives a new copy what pg_dump and pg_upgrade omit. The verifier reports the differences that remain.</summary>
    public CatalogRecord CompleteCopy()
    {
        for (int failures = 0; ; )
        {
            try
            {
                return Run(versions: null);
            }
            // Like a dump, this waits for locks.
            catch (SqlException error) when (IsTransient(error) && (error.State == "55P03" || ++failures < 5))
            {
                Thread.Sleep(200);
            }
        }
    }

    /// <param name="versions">The pair of <see cref="CatalogVersion"/> values that were read before.</param>
    public CatalogRecord Compare(string versions) => Run(versions);

    /// <summary>The differences of a trial restore that the copy would have too. Records nothing.</summary>
    /// <param name="isLogical">Whether the copy will be a dump and restore.</param>
    /// <param name="relations">The <see cref="Server.RelationChecksum"/> of the source as it was compared.</param>
    public List<CatalogDifference> CompareTrial(bool isLogical, out string relations)
    {
        using Session source = servers.Source.Open(database.Name);
        using Session target = servers.Target.Open(copy);
        source.Execute(YieldToClients);
        source.Execute("BEGIN ISOLATION LEVEL REPEATABLE READ");
        relations = source.Value<string>(Server.RelationChecksum);
        List<CatalogEntry> originals = [],
            copies = [];
        Concurrently.Run(
            () => originals = new CatalogReader(source, LowerMajor, isTarget: false, isStreamed: false).Read(),
            () => copies = new CatalogReader(target, LowerMajor, isTarget: true, isStreamed: false).Read()
        );
        source.Execute("COMMIT");
        List<Mismatch> found = Mismatch.Find(originals, copies).FindAll(each => each.PredictsDifference(isLogical));
        return
        [
            .. found.Except(Equivalent(source, target, found, isFirst: true)).GroupBy(each => each.Entry.Name).Select(Describe),
        ];
    }

    private static bool Repair(Session target, IEnumerable<Mismatch> mismatches)
    {
        bool hasChanged = false;
        foreach (Mismatch mismatch in mismatches.Where(each => each.IsRepairable))
        {
            Aspect aspect = mismatch.Aspect == Aspect.Expression ? Aspect.Definition : mismatch.Aspect;
            string wanted = aspect == Aspect.Definition ? mismatch.Entry.Repair : mismatch.Entry[aspect];
            string[] values = [wanted, mismatch.Target?[aspect] ?? "", mismatch.Entry.Owner];
            try
            {
                target.Execute(
                    $"CALL pg_temp.repair({mismatch.Target?.Address ?? "0, 0, 0"}, '{aspect}', $1, $2, $3)",
                    [.. values.Select(value => RawText.Encoding.GetBytes(value))]
                );
                hasChanged = true;
            }
            catch (SqlException)
            {
                // The difference remains, and the verifier names the object.
            }
        }
        return hasChanged;
    }

    // The target comes first, because it has no clients. It may lack syntax that the source prints.
    private static List<Mismatch> Equivalent(Session source, Session target, IEnumerable<Mismatch> mismatches, bool isFirst)
    {
        using Reparser onTarget = new(target),
            onSource = new(source);
        bool IsEquivalent(Mismatch mismatch)
        {
            (string original, string copied) = (mismatch.Source!.Expression, mismatch.Target!.Expression);
            bool? verdict = onTarget.AreEquivalent(original, copied);
            // A restore has just made the copy from an expression that the target accepts only in its place.
            return (verdict ?? isFirst) || onSource.AreEquivalent(copied, original) == true;
        }
        return [.. mismatches.Where(mismatch => mismatch.Aspect == Aspect.Expression && IsEquivalent(mismatch))];
    }

    // Its comment goes when the pause deletes it in the target.
    private static bool IsDeletedLargeObject(Session source, Mismatch mismatch) =>
        mismatch.Source is null
        && mismatch.Entry.Name.Split(' ') is ["large", "object", string id]
        && source.Value<bool>("SELECT NOT EXISTS (SELECT FROM pg_largeobject_metadata WHERE oid = $1::oid)", id);

    private CatalogRecord Run(string? versions)
    {
        bool isNew = versions is null;
        using Session source = servers.Source.Open(database.Name);
        using Session target = servers.Target.Open(copy);
        source.Execute(YieldToClients);
        target.Execute(isNew ? File.ReadAllText(Options.SqlFile("catalog-repair")) : "SET lock_timeout = '1s'");
        var originals = new CatalogReader(source, LowerMajor, isTarget: false, !database.IsTemplate);
        var copies = new CatalogReader(target, LowerMajor, isTarget: true, !database.IsTemplate);
        (long Version, List<CatalogEntry> Entries) Read(Session session, CatalogReader reader) =>
            (isNew ? new CatalogVersion().Read(() => session) : 0, reader.Read());

        (long Version, List<CatalogEntry> Entries) from = (0, []),
            to = (0, []);
        Concurrently.Run(() => from = Read(source, originals), () => to = Read(target, copies));
        List<Mismatch> found = Mismatch.Find(from.Entries, to.Entries);
        HashSet<string> tried = [];
        for (int round = 0; isNew && round < RepairRounds && Repair(target, found.Where(each => tried.Add(each.Token))); round++)
        {
            to = Read(target, copies);
            found = Mismatch.Find(from.Entries, to.Entries);
        }

        string name = CatalogRecord.Pair(source.Value<string>(Identify), target.Value<string>(Identify));
        CatalogRecord? earlier = isNew ? null : CatalogRecord.Load(servers.Options, name);
        HashSet<string> harmless = earlier?.Harmless ?? [.. found.Where(each => each.IsInherent).Select(each => each.Token)];
        bool IsOpen(Mismatch mismatch) => !harmless.Contains(mismatch.Token) && !IsDeletedLargeObject(source, mismatch);
        harmless.UnionWith(Equivalent(source, target, found.Where(IsOpen), earlier is null).Select(each => each.Token));
        CatalogDifference Judge(CatalogDifference difference) =>
            difference with
            {
                Recurs = isNew || earlier?.Differences.Exists(each => each.Recurs && each.Token == difference.Token) == true,
            };
        var record = new CatalogRecord(
            versions ?? CatalogRecord.Pair($"{from.Version}", $"{to.Version}"),
            harmless,
            [
                .. found.Where(IsOpen).GroupBy(each => each.Entry.Name).Select(Describe).Select(Judge),
                .. isNew ? [] : TemplateRows(),
            ],
            [
                .. originals
                    .UnknownCatalogs()
                    .Union(copies.UnknownCatalogs())
                    .Select(catalog => $"catalog {NameOf(catalog)}: the recipe does not know its objects"),
                .. found
                    .Where(each => each.IsLostEdit && !IsOpen(each))
                    .Select(each => $"{NameOf(each.Entry.Name)}: it was changed, but each version has its own built-in objects")
                    .Distinct(),
                .. found
                    .Where(each => each is { HasOtherVersion: true, Source.IsEdited: true } && !IsOpen(each))
                    .Select(each => $"extension {NameOf(each.Entry.Extension.Name)}: each version has its own definitions")
                    .Distinct(),
            ]
        );
        record.Save(servers.Options, name);
        return record;
    }

    private CatalogDifference Describe(IGrouping<string, Mismatch> mismatches) =>
        new(
            $"{NameOf(mismatches.Key)} ({string.Join(", ", mismatches.Select(each => each.Detail).Distinct())})",
            RawText.Decode(mismatches.First().Entry.Subject),
            string.Concat(mismatches.Select(each => each.Token).Order(StringComparer.Ordinal))
        );

    private IEnumerable<CatalogDifference> TemplateRows() =>
        database.IsTemplate
            ? DifferentRows(servers.Source.Psql(database.Name), servers.Target.Psql(copy))
                .Select(table => new CatalogDifference($"{table} of database {database.Name}", table, table))
            : [];

    private string NameOf(string raw) => $"{RawText.Decode(raw)} of database {database.Name}";
}
