using System.Text;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Tracing;

/// <summary>A message and the text by which it is compared.</summary>
internal sealed record HopSide(TracedRoute Route, Delivery Delivery, HopMessage Message, string Content)
{
    public bool IsHttp => HttpMessageText.IsHttp(Encoding.Latin1.GetString(Message.Bytes));

    // Equal prefixes prove nothing, so truncated messages are the same only byte for byte.
    public bool IsSameAs(HopSide other) =>
        Delivery.From == AppHop.Client
        || (
            Message.IsTruncated || other.Message.IsTruncated
                ? Delivery.Record.Hash == other.Delivery.Record.Hash
                : Content == other.Content
        );
}

/// <summary>The corresponding messages of the two versions. One of them may be missing.</summary>
internal sealed class HopPair(HopSide? baseline, HopSide? compared)
{
    public HopSide? Baseline => baseline;

    public HopSide? Compared => compared;

    public IReadOnlyList<HopSide> Sides { get; } = [.. new[] { baseline, compared }.OfType<HopSide>()];

    public string From => Sides[0].Delivery.From;

    public string To => Sides[0].Delivery.To;

    public bool IsSame { get; } = baseline is not null && compared is not null && baseline.IsSameAs(compared);

    /// <summary>Whether the receiver is known to have got the same in both versions.</summary>
    public bool IsAgreed => IsSame && Sides.All(side => side.Delivery.IsComplete);

    public HopSide? In(TracedRoute route) => Sides.FirstOrDefault(side => side.Route == route);
}

/// <summary>Pairs the messages of two versions by sender and receiver. Their ports and protocols may differ.</summary>
internal static class HopPairs
{
    private const int ExcerptLead = 8,
        ExcerptLength = 60;

    /// <summary>The pairs, in causal order.</summary>
    public static IReadOnlyList<HopPair> Of(TracedRoute baseline, TracedRoute compared, Func<HopMessage, string>? normalize)
    {
        List<HopSide> left = [.. SidesOf(baseline)],
            right = [.. SidesOf(compared)];
        List<HopPair> pairs = [];
        // Equal messages first, because a node may send concurrent ones in any order.
        Match((one, other) => one.IsSameAs(other));
        Match((_, _) => true);
        return
        [
            .. pairs
                .Concat(left.Select(side => new HopPair(side, null)))
                .Concat(right.Select(side => new HopPair(null, side)))
                .OrderBy(pair => pair.Sides[0].Route.DepthOf(pair.Sides[0].Delivery)),
        ];

        IEnumerable<HopSide> SidesOf(TracedRoute route) =>
            from delivery in route.Deliveries
            let message = delivery.ToMessage()
            select new HopSide(
                route,
                delivery,
                message,
                normalize is null || delivery.From == AppHop.Client
                    ? HttpMessageText.Normalize(Encoding.Latin1.GetString(message.Bytes))
                    : normalize(message)
            );

        void Match(Func<HopSide, HopSide, bool> fits)
        {
            foreach (HopSide one in left.ToArray())
            {
                int index = right.FindIndex(other =>
                    (other.Delivery.From, other.Delivery.To) == (one.Delivery.From, one.Delivery.To) && fits(one, other)
                );
                if (index < 0)
                    continue;
                pairs.Add(new HopPair(one, right[index]));
                left.Remove(one);
                right.RemoveAt(index);
            }
        }
    }

    /// <summary>A pair as the cmdlet writes it.</summary>
    public static AppHop ToHop(HopPair pair, int index)
    {
        int common = pair.IsSame ? 0 : (pair.Baseline?.Content).AsSpan().CommonPrefixLength(pair.Compared?.Content),
            start = Math.Max(0, common - ExcerptLead);
        return new AppHop(index + 1, pair.From, pair.To, pair.IsSame, pair.Baseline?.Message, pair.Compared?.Message)
        {
            BaselineExcerpt = Excerpt(pair.Baseline?.Content),
            ComparedExcerpt = Excerpt(pair.Compared?.Content),
        };

        string? Excerpt(string? content) =>
            TerminalText.EscapeLine(content?[start..Math.Min(content.Length, start + ExcerptLength)].ReplaceLineEndings(" "));
    }
}
