using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Changes when a version that should only replicate restarts, or when a client writes to it.</summary>
internal sealed record Seal(long Started, string Writes)
{
    /// <summary>The seal after that many statements of the recipe's own.</summary>
    public Seal After(int writes) => this with { Writes = $"{long.Parse(Writes, CultureInfo.InvariantCulture) + writes}" };
}

/// <summary>What the hooks of the newer version know about the equality of the two servers. Losing it only costs time.</summary>
internal sealed class Ledger
{
    public string From { get; set; } = "";

    public string To { get; set; } = "";

    /// <summary>The rows that the source has changed before this position are compared.</summary>
    public LogPosition? Position { get; set; }

    /// <summary>The target's.</summary>
    public Seal? Seal { get; set; }

    /// <summary>The target's position in the pause of an upgrade. A rollback continues from there.</summary>
    public LogPosition? ReversePosition { get; set; }

    /// <summary>The source's seal in that pause.</summary>
    public Seal? ReverseSeal { get; set; }

    /// <summary>The source's, in the last pause.</summary>
    public ViewCalls? SourceCalls { get; set; }

    /// <summary>The target's, in the pause in which it lost its clients.</summary>
    public ViewCalls? TargetCalls { get; set; }

    public bool IsCatalogCompared { get; set; }

    /// <summary>Since when each comparison of the catalogs has put its differences down to a schema change.</summary>
    public DateTimeOffset? CatalogChangingSince { get; set; }

    /// <summary>The servers' statements on their catalogs, as of the last round.</summary>
    public CatalogCounters? SourceCounters { get; set; }

    public CatalogCounters? TargetCounters { get; set; }

    /// <summary>What the last comparison of the catalogs has left out, each as "OBJECT: REASON".</summary>
    public List<string> CatalogGaps { get; set; } = [];

    /// <summary>By quoted name.</summary>
    public Dictionary<string, TableState> Tables { get; set; } = [];

    /// <summary>They stay until the target restarts, as it does for a full copy.</summary>
    public List<string> Differences { get; set; } = [];

    public static string Folder(ServerPair servers) => new Options(servers.Hook).State["verified"];

    public static Ledger Load(ServerPair servers)
    {
        Ledger? stored;
        try
        {
            stored = Files.ReadOrEmpty(FileOf(servers)) is [_, ..] text
                ? JsonSerializer.Deserialize(text, LedgerJson.Default.Ledger)
                : null;
        }
        catch (JsonException)
        {
            stored = null;
        }
        return (stored ?? new()).For(servers.Cutover.From, servers.Cutover.To);
    }

    // After a power failure the target restarts, which makes the file void.
    public void Save(ServerPair servers) =>
        Files.Replace(FileOf(servers), JsonSerializer.Serialize(this, LedgerJson.Default.Ledger), isDurable: false);

    /// <summary>What of this ledger applies to a direction.</summary>
    public Ledger For(string from, string to)
    {
        if ((From, To) == (from, to))
            return this;
        (TargetCalls, SourceCalls) = ((From, To) == (to, from) ? SourceCalls : null, null);
        if ((From, To) != (to, from) || ReversePosition is null)
        {
            return new()
            {
                From = from,
                To = to,
                TargetCalls = TargetCalls,
            };
        }
        (From, To, Position, Seal) = (from, to, ReversePosition, ReverseSeal);
        (ReversePosition, ReverseSeal) = (null, null);
        foreach (TableState table in Tables.Values)
            table.Writes = null;
        return this;
    }

    public void InvalidateAll()
    {
        (Position, IsCatalogCompared) = (null, false);
        Tables.Clear();
    }

    /// <summary>Forgets what the target's new seal makes void.</summary>
    public void Reseal(Seal seal)
    {
        if (seal.Started != Seal?.Started)
            Differences.Clear();
        if (seal != Seal)
            InvalidateAll();
        Seal = seal;
    }

    /// <summary>A function that had all privileges may have changed what no comparison reads, such as files.</summary>
    public void CheckViewCalls(ViewCalls? ofTarget)
    {
        if (ofTarget?.HaveOccurredSince(TargetCalls) == true)
            Differences = [.. Differences.Union([ViewCalls.Difference])];
    }

    /// <summary>Takes the source's present tables.</summary>
    public void Update(List<(Table Table, long Size)> tables)
    {
        Dictionary<string, TableState> known = Tables;
        Tables = [];
        foreach ((Table table, long size) in tables)
        {
            TableState? state = known.GetValueOrDefault(table.Id());
            state = state is not null && state.Table.IsLike(table) ? state : new() { Table = table };
            (state.Table, state.Size) = (table, state.IsVerified ? state.Size : Math.Max(size, state.Size));
            Tables[table.Id()] = state;
        }
    }

    /// <summary>Names what differs, with one of the rows, or returns null.</summary>
    public string? DescribeDifferences()
    {
        string? example = Tables.Values.FirstOrDefault(state => state.Example is not null && IsDifferent(state))?.Example;
        return Differences.Count == 0
            ? null
            : $"These differ between the versions: {Names.List(Differences)}. {example}".TrimEnd();
    }

    public bool IsCatalogOverdue(DateTimeOffset now) => now - CatalogChangingSince > TimeSpan.FromMinutes(1);

    /// <summary>Why the comparison is incomplete, or null.</summary>
    public string? DescribeRest(DateTimeOffset now)
    {
        if (IsCatalogOverdue(now))
            return "schema changes keep the catalogs from being compared";
        return IsVerified() ? null : $"{Math.Floor(ToEvidence("", _ => null).Coverage * 100)}% compared";
    }

    public bool IsDifferent(TableState state) => Differences.Contains($"{state.Table}");

    /// <summary>Whether every table was found equal. Doubts about later writes may remain.</summary>
    public bool IsVerified() => Position is not null && Differences.Count == 0 && Tables.Values.All(table => table.IsVerified);

    /// <summary>Names the tables that are not verified, largest first, if they exceed a number of bytes together.</summary>
    public string[] Exceeding(long budget)
    {
        TableState[] open = [.. Tables.Values.Where(table => !table.IsVerified).OrderByDescending(table => table.Size)];
        return open.Sum(table => table.Size) <= budget ? [] : [.. open.Select(table => $"{table.Table}")];
    }

    /// <summary>The verified tables with these doubts that fit into a number of bytes together, smallest first.</summary>
    public List<TableState> Doubtful(long budget, params Doubt[] doubts) =>
        [
            .. Tables
                .Values.Where(table => table.IsVerified && doubts.Contains(table.Doubt))
                .OrderBy(table => table.Size)
                .TakeWhile(table => (budget -= table.Size) >= 0),
        ];

    public Evidence ToEvidence(string method, Func<Table, string?> whyUnchecked)
    {
        TableState[] equal = [.. Tables.Values.Where(table => table.IsVerified && !IsDifferent(table))];
        long partial = Tables.Values.Where(table => !table.IsVerified && table.Cursor is not null).Sum(table => table.PassBytes);
        long bytes = equal.Sum(table => table.Size) + partial;
        double share = bytes / Math.Max(1d, Tables.Values.Sum(table => table.Size));
        bool isComplete = IsVerified() && equal.All(table => table is { Doubt: Doubt.None, Pending: [] });
        return new(method, equal.Length, equal.Sum(table => table.Rows), bytes, isComplete ? 1 : Math.Min(share, 0.999))
        {
            Differences = [.. Differences],
            NotCompared =
            [
                .. CatalogGaps,
                .. from table in Tables.Values
                where !IsDifferent(table)
                from gap in Gaps(table, whyUnchecked).OfType<string>()
                select $"{table.Table}: {gap}",
            ],
        };
    }

    private static string FileOf(ServerPair servers) => Path.Join(Folder(servers), "ledger.json");

    private string?[] Gaps(TableState state, Func<Table, string?> whyUnchecked) =>
        !state.IsVerified
            ? [state.FitsBackground() ? "not completely compared yet" : "too large for the background without an ordered key"]
            :
            [
                state.Doubt switch
                {
                    Doubt.Unlogged => "writes that the binary log lacks, unless they were rolled back or have failed",
                    Doubt.Cascade => "what foreign keys have changed since the table was compared",
                    Doubt.Hidden => "writes since the table was compared, if they were compressed, encrypted or XA transactions",
                    Doubt.Keyless => "writes since the table was compared, because it has no usable key",
                    _ => null,
                },
                state.Pending.Count > 0 ? $"{state.Pending.Count} busy rows, which will be compared again" : null,
                state.Table.ConvertsJson ? "the values in JSON documents, because of MYSQL_CONVERT_JSON" : null,
                state.Table.IndexTypes.Contains("FULLTEXT") ? "full-text indexes, for which the server has no check" : null,
                state.Table.IndexTypes.Length > 0 && state.IndexesCheckedIn != To
                    ? $"indexes, {whyUnchecked(state.Table) ?? $"which were not checked in version {To} yet"}"
                    : null,
            ];
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(Ledger))]
internal sealed partial class LedgerJson : JsonSerializerContext;
