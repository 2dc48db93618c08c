using System.Text;

namespace VersionManager.Recipes.Postgresql.Dumps;

/// <summary>
/// A statement that pg_dump wrote, as tokens. A name with its qualifiers, a string and a function body are one token each, so a
/// pattern of keywords never matches users' text. pg_dump writes keywords in upper case, and quotes names that have any.
/// </summary>
internal sealed class Statement
{
    // Each token with the white space before it.
    private readonly List<(string Space, string Text)> _tokens = [];

    private Statement() { }

    public int Count => _tokens.Count;

    /// <summary>A token, or an empty string beyond either end.</summary>
    public string this[int index] => index >= 0 && index < Count ? _tokens[index].Text : "";

    /// <summary>Splits a dump without table data. Joining the statements gives the dump again.</summary>
    public static IEnumerable<Statement> Split(string dump)
    {
        var statement = new Statement();
        for (int at = 0; at < dump.Length; )
        {
            int start = at;
            while (start < dump.Length && dump[start] is ' ' or '\n' or '\t' or '\r')
                start++;
            // Comments and psql's commands are whole lines between statements.
            bool isLine = statement.Count == 0 && dump.AsSpan(start) is ['\\', ..] or ['-', '-', ..];
            int end = isLine ? EndOf(dump, "\n", start) : EndOfToken(dump, start);
            statement._tokens.Add((dump[at..start], dump[start..end]));
            at = end;
            if (isLine || at == dump.Length || (dump[start] == ';' && dump[at] == '\n'))
            {
                yield return statement;
                statement = new Statement();
            }
        }
    }

    /// <summary>Whether the tokens from an index on are the words of a pattern, in which "_" stands for any token.</summary>
    public bool Has(int index, string pattern)
    {
        foreach (Range word in pattern.AsSpan().Split(' '))
        {
            string token = this[index++];
            if (token.Length == 0 || (pattern.AsSpan(word) is not "_" && !pattern.AsSpan(word).SequenceEqual(token)))
                return false;
        }
        return true;
    }

    public bool StartsWith(params ReadOnlySpan<string> patterns)
    {
        foreach (string pattern in patterns)
        {
            if (Has(0, pattern))
                return true;
        }
        return false;
    }

    /// <summary>Where a pattern first occurs, or -1.</summary>
    public int Find(string pattern) => Enumerable.Range(0, Count).FirstOrDefault(index => Has(index, pattern), -1);

    /// <summary>Removes some of the tokens of a pattern's first occurrence. Returns whether there was one.</summary>
    public bool Cut(string pattern, Range part)
    {
        int at = Find(pattern);
        (int offset, int length) = part.GetOffsetAndLength(pattern.Count(' ') + 1);
        if (at >= 0)
            Remove(at + offset, length);
        return at >= 0;
    }

    public void Remove(int index, int count)
    {
        // The token before must not run into the one after.
        if (index + count < Count && _tokens[index + count] is ("", string next))
            _tokens[index + count] = (next is "," or ")" or ";" ? "" : _tokens[index].Space, next);
        _tokens.RemoveRange(index, count);
    }

    public void Insert(int index, string text) => _tokens.Insert(index, ("", text));

    public void AppendTo(StringBuilder output) => _tokens.ForEach(token => output.Append(token.Space).Append(token.Text));

    private static int EndOfToken(string dump, int start)
    {
        if (start == dump.Length)
            return start;
        if (dump[start] == '$')
        {
            int tag = start + 1;
            while (tag < dump.Length && dump[tag] != '$' && IsWordPart(dump[tag]))
                tag++;
            if (tag < dump.Length && dump[tag] == '$' && !char.IsAsciiDigit(dump[start + 1]))
                return EndOf(dump, dump[start..(tag + 1)], tag + 1);
        }
        int at = start;
        // A doubled quote ends one piece and starts the next.
        while (at < dump.Length && (IsWordPart(dump[at]) || dump[at] is '.' or '"' or '\''))
            at = dump[at] is '"' or '\'' ? EndOf(dump, dump[at].ToString(), at + 1) : at + 1;
        return Math.Max(at, start + 1);
    }

    private static bool IsWordPart(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or '$' or > '\x7f';

    private static int EndOf(string dump, string closer, int from) =>
        dump.IndexOf(closer, from, StringComparison.Ordinal) is >= 0 and int at ? at + closer.Length : dump.Length;
}
