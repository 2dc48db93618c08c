using System.Globalization;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>A member, field or entry, or what a string or list holds at a position. It is the same in every encoding.</summary>
internal readonly record struct Element(string Name, string? Value, long Expiry = -1)
{
    /// <summary>PFCOUNT caches its result in the header of a HyperLogLog, also on a replica.</summary>
    public Element WithoutCachedCount() =>
        Value is ['H', 'Y', 'L', 'L', ..] and { Length: >= 16 } ? this with { Value = Value.Remove(8, 8) } : this;
}

/// <summary>One bounded read.</summary>
/// <param name="Part">What to read.</param>
/// <param name="Cursor">Where to start.</param>
/// <param name="Names">If given, these elements of the piece are looked up.</param>
internal readonly record struct Piece(Part Part, string Cursor = Part.Start, IReadOnlyList<string>? Names = null);

/// <summary>The response to a <see cref="Piece"/>.</summary>
/// <param name="Elements">In the server's order.</param>
/// <param name="Next">The cursor of the next piece, or null after the last.</param>
internal sealed record Content(List<Element> Elements, string? Next);

/// <summary>A key's value, or the pending entries of one of a stream's groups. It is read in pieces.</summary>
/// <param name="Key">Its name.</param>
/// <param name="Type">As TYPE returns it, or <see cref="Pending"/>.</param>
/// <param name="Length">Its elements, or the bytes of a string.</param>
/// <param name="Bytes">An estimate of its size.</param>
/// <param name="Group">For pending entries.</param>
internal sealed record Part(string Key, string Type, long Length, long Bytes, string Group = "")
{
    public const string Pending = "pending";
    public const string Start = "0";

    /// <summary>The cursor of the last elements of a list or stream.</summary>
    public const string End = "end";
    private const int BytesPerPiece = 256 << 10;
    private const int ElementsPerPiece = 500;

    public bool IsLarge => Length >= PieceLength;

    /// <summary>The effort to read it, in small elements.</summary>
    public long Cost => Math.Max(Type == "string" ? 1 : Length, Bytes / 200);

    public long PieceLength =>
        Type == "string" ? BytesPerPiece : Math.Clamp(BytesPerPiece * Length / Math.Max(1, Bytes), 2, ElementsPerPiece);

    public long PieceBytes => IsLarge ? Bytes * PieceLength / Length : Bytes;

    public Verbatim Verbatim =>
        Type switch
        {
            "set" or "zset" or Pending => Verbatim.All,
            "hash" => Verbatim.Names,
            _ => Verbatim.None,
        };

    /// <summary>Null for the types of modules.</summary>
    public static string? LengthCommand(string type) =>
        type switch
        {
            "string" => "STRLEN",
            "list" => "LLEN",
            "set" => "SCARD",
            "zset" => "ZCARD",
            "hash" => "HLEN",
            "stream" => "XLEN",
            _ => null,
        };

    public string[] Command(Piece piece)
    {
        (string cursor, IReadOnlyList<string>? names, string count) = (piece.Cursor, piece.Names, $"{PieceLength}");
        (string from, string to) = names is null ? (cursor == Start ? "-" : $"({cursor}", "+") : (names[0], names[^1]);
        return (Type, names) switch
        {
            ("list", _) when cursor == End => ["LRANGE", Key, $"-{count}", "-1"],
            ("stream", _) when cursor == End => ["XREVRANGE", Key, "+", "-", "COUNT", count],
            ("string" or "list", _) =>
            [
                Type == "list" ? "LRANGE" : "GETRANGE",
                Key,
                cursor,
                $"{Words.Number(cursor) + PieceLength - 1}",
            ],
            ("stream", _) => ["XRANGE", Key, from, to, "COUNT", count],
            (Pending, _) => ["XPENDING", Key, Group, from, to, count],
            (_, null) =>
            [
                Type == "set" ? "SSCAN"
                : Type == "zset" ? "ZSCAN"
                : "HSCAN",
                Key,
                cursor,
                "COUNT",
                count,
            ],
            _ =>
            [
                Type == "set" ? "SMISMEMBER"
                : Type == "zset" ? "ZMSCORE"
                : "HMGET",
                Key,
                .. names,
            ],
        };
    }

    public Content Parse(Piece piece, Response response)
    {
        Response[] items = response.Items;
        long offset = Words.Number(piece.Cursor);
        if (Type == "string")
        {
            bool isEmpty = response.Error is not null || response.Text is null or "";
            return new(
                isEmpty ? [] : [new(piece.Cursor, response.Text)],
                offset + PieceLength < Length ? $"{offset + PieceLength}" : null
            );
        }
        if (Type == "list")
            return new(
                [.. items.Select((item, index) => new Element($"{offset + index}", item.Text))],
                items.Length < PieceLength ? null : $"{offset + PieceLength}"
            );
        if (Type is "stream" or Pending)
        {
            // The last possible id cannot start a range.
            bool isLast = items.Length < PieceLength || items[^1][0].Text == $"{ulong.MaxValue}-{ulong.MaxValue}";
            return new([.. items.Select(Entry)], isLast ? null : items[^1][0].Text);
        }
        if (piece.Names is not null)
        {
            var found = piece.Names.Zip(items).Where(pair => pair.Second.Text is string text && (Type != "set" || text == "1"));
            return new([.. found.Select(pair => Member(pair.First, pair.Second))], null);
        }
        return new(
            [.. response[1].Items.Chunk(Type == "set" ? 1 : 2).Select(pair => Member(pair[0].Text!, pair[^1]))],
            response[0].Text is null or Start ? null : response[0].Text
        );
    }

    // Versions print the same score with different digits, and some encodings drop the sign of zero.
    private static string? Score(string? text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out double score) && double.IsFinite(score)
            ? $"{BitConverter.DoubleToInt64Bits(score == 0 ? 0 : score)}"
            : text;

    private Element Member(string name, Response value) =>
        new(
            name,
            Type == "set" ? ""
                : Type == "zset" ? Score(value.Text)
                : value.Text
        );

    private Element Entry(Response entry) =>
        new(
            entry[0].Text ?? "",
            Type == Pending ? entry[1].Text : string.Concat(entry[1].Items.Select(word => $"{word.Text?.Length}:{word.Text}"))
        );
}
