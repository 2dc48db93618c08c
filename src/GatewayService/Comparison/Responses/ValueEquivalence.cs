using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using VersionManager.GatewayService.Identifiers;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>Decides whether two values of one response differ only in generated ids and current timestamps.</summary>
internal sealed class ValueEquivalence(ComparisonScope scope)
{
    public const string GeneratedId = "generated id";
    public const string CurrentTime = "current timestamp";

    private const int MaxPairs = 2000;
    private const int MaxSearchedBody = 64 << 10;
    private const int MaxNameDistance = 80;

    /// <summary>How much later one version may handle a request than the other.</summary>
    private static readonly TimeSpan MaxLag = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxZoneOffset = TimeSpan.FromHours(14);
    private static readonly TimeSpan MaxNumericFuture = TimeSpan.FromDays(400);
    private static readonly double[] UnitsPerSecond = [1, 1e3, 1e6, 1e9];

    private readonly Dictionary<string, string> _pairs = [];
    private readonly Dictionary<string, string> _credentials = [];

    /// <summary>The right version's ids, paths, cookies and entity tags for those of the left one, from this response.</summary>
    public IReadOnlyDictionary<string, string> Pairs => _pairs;

    /// <summary>The cookies and form tokens among the pairs. They correspond even if the responses differ.</summary>
    public IReadOnlyDictionary<string, string> Credentials => _credentials;

    /// <summary>Whether the response describes a new resource, whose id may have any form.</summary>
    public bool IsCreation { get; set; }

    /// <summary>Notes that two values correspond.</summary>
    public void Pair(string left, string right)
    {
        if (left != right && _pairs.Count < MaxPairs)
            _pairs[left] = right;
    }

    /// <summary>Notes that two cookies or form tokens correspond.</summary>
    public void PairCredential(string left, string right)
    {
        Pair(left, right);
        if (left != right && _credentials.Count < MaxPairs)
            _credentials[left] = right;
    }

    /// <summary>Pairs the addresses of a new resource, if only an id at their end differs.</summary>
    public void PairLocations(string left, string right)
    {
        (left, right) = (IdMap.PathOf(left).TrimEnd('/'), IdMap.PathOf(right).TrimEnd('/'));
        int start = left.LastIndexOf('/') + 1;
        string parent = scope.Ids?.TranslateTarget(left[..start]) ?? left[..start];
        if (start > 0 && right.StartsWith(parent, StringComparison.Ordinal))
            PairCreated(left[start..], right[parent.Length..], left[..start], parent);
    }

    /// <summary>Pairs the ids of a new resource, which is assumed to be below the request's path.</summary>
    public void PairCreated(string left, string right)
    {
        string parent = IdMap.PathOf(scope.Target).TrimEnd('/') + "/";
        if (!AreCreatedTogether(left, right))
            PairCreated(left, right, parent, scope.Ids?.TranslateTarget(parent) ?? parent);
    }

    /// <summary>Whether the versions gave these ids to one resource.</summary>
    public bool AreCreatedTogether(string left, string right) =>
        Find(IdMap.SerialKey(left, right)) is not null || Find(left) == right;

    /// <summary>The right version's id for one of the left version; null if none is known.</summary>
    public string? Counterpart(string id) => Find(id) ?? Find(IdMap.SerialKey(id));

    /// <summary>Why two different texts are equivalent; null if they are not.</summary>
    public string? Explain(string left, string right)
    {
        if ((ExplainEach(left, right, IdShapes.Tokens) ?? ExplainEach(left, right, IdShapes.Words)) is { } reason)
            return reason;
        return left.Contains('/') && IdMap.TranslatePath(left, Find) == right ? GeneratedId : null;
    }

    /// <summary>Why one of the <see cref="IdShapes.Tokens"/> of a text is equivalent to another; null if it is not.</summary>
    public string? ExplainToken(ReadOnlySpan<char> text, Range token, ReadOnlySpan<char> other)
    {
        string left = IdShapes.Unescape(text[token].ToString()),
            right = IdShapes.Unescape(other.ToString());
        bool isDataUrl = text[..token.Start].EndsWith("base64,");
        if (left == right || isDataUrl)
            return null;
        string? reason =
            AreBase64(left, right) && AreSameId(left, right) ? GeneratedId
            : AreCurrentClocks(left, right) ? CurrentTime
            : left.StartsWith('/') && IdMap.TranslatePath(left, Find) == right ? GeneratedId
            : ExplainNumbers(left, right) ?? ExplainEach(left, right, IdShapes.Words);
        Range near = Math.Max(0, token.Start.Value - MaxNameDistance)..Math.Min(text.Length, token.End.Value + MaxNameDistance);
        if (reason == GeneratedId && IdShapes.CsrfName.IsMatch(InSameTag(text[near], token.Start.Value - near.Start.Value)))
            PairCredential(left, right);
        return reason;
    }

    /// <summary>Why two different numbers are equivalent; null if they are not.</summary>
    public string? ExplainNumbers(ReadOnlySpan<char> left, ReadOnlySpan<char> right)
    {
        if (
            !double.TryParse(left, NumberStyles.Float, CultureInfo.InvariantCulture, out double a)
            || !double.TryParse(right, NumberStyles.Float, CultureInfo.InvariantCulture, out double b)
        )
            return null;
        long earliest = (scope.Since - MaxLag).ToUnixTimeSeconds(),
            latest = (scope.Since + MaxNumericFuture).ToUnixTimeSeconds();
        foreach (double unit in UnitsPerSecond)
        {
            if (a / unit >= earliest && a / unit <= latest && Math.Abs(a - b) / unit <= MaxLag.TotalSeconds)
                return CurrentTime;
        }
        return null;
    }

    private void PairCreated(string left, string right, string leftParent, string rightParent)
    {
        bool areSerial = IsNumber(left) && IsNumber(right);
        bool areRandom =
            left.Length == right.Length
            && left.Length >= IdMap.MinWordLength
            && IdShapes.Words.Match(left).Length == left.Length
            && (left + right).Any(char.IsAsciiDigit);
        // Long random ids are paired wherever they appear.
        if (left == right || !(areSerial || areRandom) || IdShapes.AreAlike(left, right))
            return;
        if (areSerial)
        {
            Pair(leftParent + left, rightParent + right);
            Pair(IdMap.SerialKey(left), right);
            Pair(IdMap.SerialKey(left, right), right);
        }
        else if (!IsInRequest(left))
            Pair(left, right);
    }

    private static bool IsNumber(string text) => text.Length > 0 && text.All(char.IsAsciiDigit);

    private string? Find(string left) => _pairs.GetValueOrDefault(left) ?? scope.Ids?.FindStored(left);

    private static ReadOnlySpan<char> InSameTag(ReadOnlySpan<char> text, int at) =>
        text[
            (text[..at].LastIndexOfAny('<', '>') + 1)..(
                text[at..].IndexOfAny('<', '>') is >= 0 and int end ? at + end : text.Length
            )
        ];

    // The slashes of a path are also base64, but its segments must be compared one by one.
    private static bool AreBase64(string left, string right)
    {
        if (!IdShapes.IsBase64(left) || !IdShapes.IsBase64(right))
            return false;
        (string A, string B)[] segments = [.. left.Split('/').Zip(right.Split('/'))];
        bool arePaths =
            segments.Any(pair => pair.A.Length > 1 && pair.A == pair.B)
            || (segments is [("", ""), _, _, ..] && segments.All(pair => pair.A.Length == pair.B.Length));
        return !arePaths || left.EndsWith('=');
    }

    private string? ExplainEach(ReadOnlySpan<char> left, ReadOnlySpan<char> right, Regex words)
    {
        string? reason = null;
        Regex.ValueMatchEnumerator others = words.EnumerateMatches(right);
        int leftEnd = 0,
            rightEnd = 0;
        foreach (ValueMatch word in words.EnumerateMatches(left))
        {
            if (!others.MoveNext() || !left[leftEnd..word.Index].SequenceEqual(right[rightEnd..others.Current.Index]))
                return null;
            (leftEnd, rightEnd) = (word.Index + word.Length, others.Current.Index + others.Current.Length);
            ReadOnlySpan<char> a = left[word.Index..leftEnd],
                b = right[others.Current.Index..rightEnd];
            if (a.SequenceEqual(b))
                continue;
            reason =
                words == IdShapes.Tokens ? ExplainToken(left, word.Index..leftEnd, b) : ExplainWord(a.ToString(), b.ToString());
            if (reason is null)
                return null;
        }
        return left[leftEnd..].SequenceEqual(right[rightEnd..]) ? reason : null;
    }

    private string? ExplainWord(string left, string right) =>
        left.AsSpan().Count(':') > 1 ? (AreCurrentTimes(left, right) ? CurrentTime : null)
        : AreSameId(left, right) ? GeneratedId
        : ExplainNumbers(left, right);

    private bool AreSameId(string left, string right)
    {
        if (Find(left) is { } known)
            return known == right;
        if (scope.Ids?.Find(left) == right)
            return true;
        if (!IdShapes.AreAlike(left, right) || IsInRequest(left))
            return false;
        Pair(left, right);
        return true;
    }

    private bool IsInRequest(string id) =>
        scope.Target.Contains(id, StringComparison.Ordinal)
        || scope.RequestBody.Span[..Math.Min(scope.RequestBody.Length, MaxSearchedBody)].IndexOf(Encoding.UTF8.GetBytes(id)) >= 0;

    private bool AreCurrentTimes(string left, string right)
    {
        const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal;
        if (
            !DateTimeOffset.TryParse(left, CultureInfo.InvariantCulture, Utc, out DateTimeOffset a)
            || !DateTimeOffset.TryParse(right, CultureInfo.InvariantCulture, Utc, out DateTimeOffset b)
        )
            return false;
        TimeSpan slack = HasZone(left) ? MaxLag : MaxZoneOffset;
        return HasZone(left) == HasZone(right) && a >= scope.Since - slack && (a - b).Duration() <= MaxLag;
    }

    // Pages write dates in many ways, but the time of day alike. Time zones differ by half hours.
    private bool AreCurrentClocks(string left, string right) =>
        scope.Now is { } now
        && TimeOnly.TryParseExact(left, "H:mm:ss", CultureInfo.InvariantCulture, DateTimeStyles.None, out TimeOnly a)
        && TimeOnly.TryParseExact(right, "H:mm:ss", CultureInfo.InvariantCulture, DateTimeStyles.None, out TimeOnly b)
        && b - a <= MaxLag
        && (TimeOnly.FromDateTime(now.UtcDateTime) - a).TotalMinutes % 30 <= MaxLag.TotalMinutes;

    private static bool HasZone(string time) => time[^1] is 'Z' or 'T' || time.AsSpan(time.IndexOf(':')).ContainsAny('+', '-');
}
