using System.Text.RegularExpressions;
using VersionManager.GatewayService.Identifiers;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>
/// Finds the places in which two pages or plain texts differ, in linear time. Each place is a field, so noise in one does not
/// hide the others.
/// </summary>
internal sealed partial class PageComparison(string left, string right, ResponseComparison result)
{
    public const string Prefix = "body:";

    /// <summary>The field for the places beyond a limit. It is never noise.</summary>
    public const string Rest = Prefix + "(rest)";

    // Includes ignored places, each of which costs a look at the rules.
    private const int MaxPlaces = 2000;

    private int _places;

    // Short hexadecimal ids count, because some of them have only digits.
    [GeneratedRegex("^(?:-?[0-9][0-9.,:/-]*[A-Za-z]{0,3}|[0-9a-f]{6,})$")]
    private static partial Regex Number { get; }

    public void Run(bool isMarkup) => Compare(PagePart.Parse(left, isMarkup), PagePart.Parse(right, isMarkup));

    private static Passage Whole(PagePart part) => new(part.Start, part.End, part.Start);

    private void Compare(PagePart a, PagePart b)
    {
        if (_places > MaxPlaces || left.AsSpan(a.Start..a.End).SequenceEqual(right.AsSpan(b.Start..b.End)))
            return;
        if (a.Children is not null)
            CompareChildren(a, b);
        else if (result.Values.Explain(left[a.Start..a.End], right[b.Start..b.End]) is { } reason)
            result.Tolerate("body", reason);
        else
            CompareWords(a, b);
    }

    private void CompareChildren(PagePart a, PagePart b)
    {
        Dictionary<(string, int), PagePart> others = b.Children!.ToDictionary(child => child.Key);
        HashSet<(string, int)> keys = [.. a.Children!.Select(child => child.Key)];
        // An element whose class has changed still has content to compare.
        Dictionary<string, Queue<PagePart>> spare = b.Children!.Where(child => !keys.Contains(child.Key))
            .GroupBy(child => child.Name)
            .ToDictionary(same => same.Key, same => new Queue<PagePart>(same));
        int previous = -1;
        foreach (PagePart child in a.Children!)
        {
            if (!others.TryGetValue(child.Key, out PagePart? other))
                other = spare.GetValueOrDefault(child.Name) is { Count: > 0 } named ? named.Dequeue() : null;
            if (other is null)
            {
                Report(a.PathTo(child.Key.Label + "[*]"), Whole(child), null);
                continue;
            }
            if (other.Start < previous)
                Report(a.PathTo("order()"), Whole(a) with { At = child.Start }, Whole(b) with { At = other.Start });
            previous = other.Start;
            Compare(child, other);
        }
        foreach (PagePart added in spare.Values.SelectMany(parts => parts))
            Report(a.PathTo(added.Key.Label + "[*]"), null, Whole(added));
    }

    /// <summary>The wording of a text is one field, and each of its numbers is another.</summary>
    private void CompareWords(PagePart a, PagePart b)
    {
        List<Range> ours = Split(left, a),
            theirs = Split(right, b);
        int numbers = 0;
        for (int i = 0; i < Math.Max(ours.Count, theirs.Count) && _places <= MaxPlaces; i++)
        {
            Range here = i < ours.Count ? ours[i] : a.End..a.End,
                there = i < theirs.Count ? theirs[i] : b.End..b.End;
            if (Number.IsMatch(left.AsSpan(here)) && Number.IsMatch(right.AsSpan(there)))
                CompareNumber(++numbers, here, there);
            else if (!Agree(here, there))
            {
                ReportAt(a.Path, here, there);
                // Positions no longer correspond, so a number is recognized by the word before it, or else by its order.
                ((string, int) Key, Range Number)[] mine = [.. NumbersFrom(left, ours, i)],
                    yours = [.. NumbersFrom(right, theirs, i)];
                Dictionary<(string, int), Range> others = yours.ToDictionary();
                foreach ((int index, ((string, int) key, Range number)) in mine.Index())
                {
                    numbers++;
                    if (others.TryGetValue(key, out Range other))
                        CompareNumber(numbers, number, other);
                    else if (mine.Length == yours.Length)
                        CompareNumber(numbers, number, yours[index].Number);
                }
                return;
            }
        }

        void CompareNumber(int position, Range here, Range there)
        {
            if (_places <= MaxPlaces && !Agree(here, there))
                ReportAt(a.PathTo("number()", position), here, there);
        }

        void ReportAt(string path, Range here, Range there)
        {
            int same = left.AsSpan(here).CommonPrefixLength(right.AsSpan(there));
            Report(path, Whole(a) with { At = here.Start.Value + same }, Whole(b) with { At = there.Start.Value + same });
        }
    }

    private bool Agree(Range here, Range there) =>
        left.AsSpan(here).SequenceEqual(right.AsSpan(there))
        || result.Values.ExplainToken(left, here, right.AsSpan(there)) is not null;

    /// <summary>The tokens of a leaf at odd positions, and what is around them at even ones.</summary>
    private static List<Range> Split(string page, PagePart leaf)
    {
        List<Range> pieces = [];
        int end = leaf.Start;
        foreach (ValueMatch token in IdShapes.Tokens.EnumerateMatches(page.AsSpan(leaf.Start..leaf.End)))
        {
            int start = leaf.Start + token.Index;
            pieces.Add(end..start);
            end = start + token.Length;
            pieces.Add(start..end);
        }
        pieces.Add(end..leaf.End);
        return pieces;
    }

    private static IEnumerable<((string Word, int Count) Key, Range Number)> NumbersFrom(
        string page,
        List<Range> pieces,
        int first
    )
    {
        Dictionary<string, int> counts = [];
        string word = "";
        for (int i = first | 1; i < pieces.Count; i += 2)
        {
            if (Number.IsMatch(page.AsSpan(pieces[i])))
                yield return ((word, counts[word] = counts.GetValueOrDefault(word) + 1), pieces[i]);
            else
                word = page[pieces[i]] is { Length: < IdShapes.MinLength } text ? text : word;
        }
    }

    private void Report(string path, Passage? here, Passage? there)
    {
        string field =
            ++_places > MaxPlaces ? Rest
            : path.Length == 0 ? "body"
            : Prefix + path;
        if (_places <= MaxPlaces + 1)
            result.Add(new FieldDifference(field, here is null ? null : left, there is null ? null : right, here, there));
    }
}
