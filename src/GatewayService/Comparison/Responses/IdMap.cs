using System.Text.RegularExpressions;
using VersionManager.GatewayService.Identifiers;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>Maps one version's ids, paths, cookies and entity tags to another's. It forgets the least recently used.</summary>
/// <param name="capacity">The approximate memory for the ids that writes have returned, in bytes.</param>
internal sealed class IdMap(int capacity = 8 << 20)
{
    /// <summary>The length of the shortest id that is translated wherever it appears.</summary>
    public const int MinWordLength = 6;

    private const int MaxPathDepth = 16;

    private readonly Lock _gate = new();
    private readonly Generations _stored = new(capacity / 2);

    // Reads often return ids that nobody uses again, which must not displace those of stored data.
    private readonly Generations _seen = new(capacity / 16);

    // A form is sent long after its page was read.
    private readonly Generations _credentials = new(capacity / 2);
    private volatile bool _isUsed;
    private volatile bool _hasStored;

    /// <summary>Whether the two versions have returned different ids for a write.</summary>
    public bool HasStored => _hasStored;

    /// <summary>Whether an id that a write returned has been forgotten.</summary>
    public bool HasForgotten => _stored.HasForgotten;

    /// <summary>The key of a sequential id. It is no word, because the same number elsewhere means something else.</summary>
    public static string SerialKey(string id, string? counterpart = null) => $"#{id}>{counterpart}";

    /// <summary>The path of a URL or a target.</summary>
    public static string PathOf(string address) => address[PathRange(address)];

    /// <summary>Replaces the longest prefix of a URL's path that has a counterpart.</summary>
    public static string TranslatePath(string address, Func<string, string?> find)
    {
        Range path = PathRange(address);
        int start = path.Start.Value;
        if (address.AsSpan(path).Count('/') > MaxPathDepth)
            return address;
        for (int end = path.End.Value; end > start; end = address.LastIndexOf('/', end - 1))
        {
            if (address[start] == '/' && find(address[start..end]) is { } prefix)
                return address[..start] + prefix + address[end..];
        }
        return address;
    }

    public void Learn(IReadOnlyDictionary<string, string> pairs, bool fromWrite)
    {
        lock (_gate)
        {
            foreach ((string left, string right) in pairs)
            {
                // A read may renew an entity tag or a cookie that a write has set.
                (fromWrite || _stored.Find(left) is not null ? _stored : _seen).Add(left, right);
                _isUsed = true;
                if (fromWrite && left != right)
                    _hasStored = true;
            }
        }
    }

    /// <summary>Learns the cookies and form tokens that a read has returned.</summary>
    public void LearnCredentials(IReadOnlyDictionary<string, string> pairs)
    {
        lock (_gate)
        {
            foreach ((string left, string right) in pairs)
            {
                (_stored.Find(left) is null ? _credentials : _stored).Add(left, right);
                _isUsed = true;
            }
        }
    }

    /// <summary>The counterpart of a value that a write has returned.</summary>
    public string? FindStored(string value)
    {
        lock (_gate)
            return _stored.Find(value);
    }

    /// <summary>The counterpart of any value.</summary>
    public string? Find(string value)
    {
        lock (_gate)
            return _stored.Find(value) ?? _credentials.Find(value) ?? _seen.Find(value);
    }

    public string TranslateTarget(string target) =>
        _isUsed ? TranslateWords(TranslatePath(target, Find), isUrlEncoded: true) : target;

    public string TranslateCookies(string header) =>
        _isUsed && header.Split(';', StringSplitOptions.TrimEntries) is var cookies && cookies.Any(c => Find(c) is not null)
            ? string.Join("; ", cookies.Select(cookie => Find(cookie) ?? Translate(cookie)))
            : Translate(header);

    /// <summary>Replaces a whole value, or else the ids in it.</summary>
    public string Translate(string text, bool isUrlEncoded = false) =>
        _isUsed ? Find(text) ?? TranslateWords(text, isUrlEncoded) : text;

    private string TranslateWords(string text, bool isUrlEncoded)
    {
        text = IdShapes.Tokens.Replace(text, token => TranslateToken(token.Value, isUrlEncoded));
        return Replace(IdShapes.Words, Replace(IdShapes.Base64, text, IdShapes.MinLength), MinWordLength);
    }

    // The counterpart may need escapes where the token has none. Paths have their own translation.
    private string TranslateToken(string token, bool isUrlEncoded) =>
        token.Length < IdShapes.MinLength || token.Contains('/') || Find(IdShapes.Unescape(token)) is not { } other ? token
        : isUrlEncoded || token.Contains('%') ? Uri.EscapeDataString(other)
        : other;

    private static Range PathRange(string address)
    {
        int end = address.AsSpan().IndexOfAny('?', '#') is >= 0 and int query ? query : address.Length;
        if (address.StartsWith('/') || address.AsSpan(0, end).IndexOf("://") is not (>= 0 and int scheme))
            return ..end;
        return (address.IndexOf('/', scheme + 3, end - scheme - 3) is >= 0 and int slash ? slash : end)..end;
    }

    private string Replace(Regex words, string text, int minLength) =>
        words.Replace(text, word => (word.Length >= minLength ? Find(word.Value) : null) ?? word.Value);

    /// <summary>Two dictionaries of a bounded size. When the newer is full, the older is dropped.</summary>
    private sealed class Generations(int capacity)
    {
        private const int EntryOverhead = 100;
        private const int MaxValueLength = 8192;

        private Dictionary<string, string> _newer = [];
        private Dictionary<string, string> _older = [];
        private int _size;

        public bool HasForgotten { get; private set; }

        public string? Find(string key)
        {
            if (!_newer.TryGetValue(key, out string? value) && _older.Remove(key, out value))
                Add(key, value);
            return value;
        }

        public void Add(string key, string value)
        {
            if (key.Length > MaxValueLength || value.Length > MaxValueLength || _newer.GetValueOrDefault(key) == value)
                return;
            if (_size > capacity)
            {
                HasForgotten |= _older.Count > 0;
                (_older, _newer, _size) = (_newer, [], 0);
            }
            _newer[key] = value;
            _size += EntryOverhead + (sizeof(char) * (key.Length + value.Length));
        }
    }
}
