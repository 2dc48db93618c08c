namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Why a table may have changed in rows that cannot be looked up. Later members are more certain.</summary>
internal enum Doubt
{
    None,

    /// <summary>The server has counted more writes than it has logged. Most are rolled back or have failed.</summary>
    Unlogged,
    Cascade,
    Hidden,
    Keyless,
}

/// <summary>How far one table is compared.</summary>
internal sealed class TableState
{
    /// <summary>A scan or CHECK TABLE cannot be divided, so the background leaves out larger ones.</summary>
    public const long LargestStep = 1L << 30;

    public required Table Table { get; set; }

    /// <summary>Whether a complete pass has found it equal.</summary>
    public bool IsVerified { get; set; }

    /// <summary>An estimate in bytes.</summary>
    public long Size { get; set; }

    /// <summary>The rows of the last complete pass.</summary>
    public long Rows { get; set; }

    public DateTimeOffset ComparedAt { get; set; }

    /// <summary>The upper bound of the last range of a pass that is not complete.</summary>
    public string[]? Cursor { get; set; }

    public long PassRows { get; set; }

    public long PassBytes { get; set; }

    public Doubt Doubt { get; set; }

    /// <summary>The doubts that arose after that pass began, which it therefore does not settle.</summary>
    public Doubt DoubtInPass { get; set; }

    /// <summary>The conditions of rows that differed while they may have been changing.</summary>
    public List<string> Pending { get; set; } = [];

    /// <summary>The source's count of written rows at the ledger's position, or null if unknown.</summary>
    public long? Writes { get; set; }

    /// <summary>The version in which the secondary indexes were last found intact.</summary>
    public string? IndexesCheckedIn { get; set; }

    /// <summary>A sentence about one row that differs.</summary>
    public string? Example { get; set; }

    public bool FitsBackground() => Table.Ordered > 0 || Size < LargestStep;

    public void Suspect(Doubt doubt) =>
        (Doubt, DoubtInPass) = (doubt > Doubt ? doubt : Doubt, doubt > DoubtInPass ? doubt : DoubtInPass);

    public void Invalidate()
    {
        (IsVerified, Cursor, IndexesCheckedIn) = (false, null, null);
        Pending = [];
    }

    /// <summary>Records a range that is equal. The last has no bound.</summary>
    public void Advance(Digest range, string[]? bound, DateTimeOffset now)
    {
        if (Cursor is null)
            (PassRows, PassBytes, DoubtInPass) = (0, 0, Doubt.None);
        (PassRows, PassBytes, Cursor) = (PassRows + range.Rows, PassBytes + range.Bytes, bound);
        if (bound is null)
            (IsVerified, Rows, Size, ComparedAt, Doubt) = (true, PassRows, PassBytes, now, DoubtInPass);
    }
}
