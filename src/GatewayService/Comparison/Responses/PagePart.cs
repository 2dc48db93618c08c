using System.Text.RegularExpressions;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>An element, a tag or a text of a page.</summary>
/// <remarks>
/// This is an outline and not an HTML parser. The children of a part cover each of its characters once, so markup that it
/// misreads changes only the name of a difference.
/// </remarks>
internal sealed partial class PagePart
{
    private const int MaxTags = 20_000;
    private const int MaxDepth = 48;
    private const string Text = "text()";

    private readonly PagePart? _parent;
    private readonly int _depth;
    private Dictionary<string, int>? _counts;
    private bool _hasDocument;

    private PagePart(PagePart? parent, string name, string label, int start, int end)
    {
        (_parent, Name, Start, End) = (parent, name, start, end);
        if (parent is null)
            return;
        parent._hasDocument |= name is "html" or "body";
        parent._counts ??= [];
        Key = (label, parent._counts[label] = parent._counts.GetValueOrDefault(label) + 1);
        _depth = parent._depth + 1;
        (parent.Children ??= []).Add(this);
    }

    /// <summary>The element's name, or the kind of leaf.</summary>
    public string Name { get; }

    /// <summary>The name with an id or a class, and the position among such siblings.</summary>
    public (string Label, int Position) Key { get; }

    public int Start { get; }

    public int End { get; private set; }

    /// <summary>Null for a tag or a text.</summary>
    public List<PagePart>? Children { get; private set; }

    /// <summary>Its place, such as <c>main/ul#cart/li[2]</c>.</summary>
    public string Path =>
        field ??=
            _parent is null ? ""
            : Name == Text && _parent._hasDocument ? _parent.PathTo("outside()", Key.Position)
            : Key.Position == 1 && Name is Text or "html" or "body" ? _parent.Path
            : _parent.PathTo(Key.Label, Key.Position);

    [GeneratedRegex(@"</?([A-Za-z][A-Za-z0-9:-]{0,29})(?:[\s/][^<>]*)?>")]
    private static partial Regex Tag { get; }

    // Only names that a person chose, because a generated one would differ between responses.
    [GeneratedRegex("""\s(id|class)=["']?(?![a-f]{4,}\b)([a-z][a-z_-]{1,23})["'\s>]""")]
    private static partial Regex Selector { get; }

    /// <summary>Outlines a page. What follows the first <see cref="MaxTags"/> tags is one text.</summary>
    public static PagePart Parse(string page, bool isMarkup)
    {
        var root = new PagePart(null, "", "", 0, page.Length);
        PagePart open = root;
        int done = 0,
            next = 0;
        for (int tags = 0; isMarkup && tags < MaxTags && Tag.Match(page, next) is { Success: true } tag; tags++)
        {
            // Indentation belongs to the next tag, so that a longer list does not renumber the texts after it.
            if (!page.AsSpan(done..tag.Index).IsWhiteSpace())
            {
                open.AddLeaf(Text, done, tag.Index);
                done = tag.Index;
            }
            string name = tag.Groups[1].Value.ToLowerInvariant();
            open = tag.ValueSpan[1] == '/' ? open.Close(name, tag, done) : open.Open(name, tag, done);
            done = next = tag.Index + tag.Length;
            if (open.Name is "script" or "style" or "textarea")
            {
                int end = page.IndexOf("</" + open.Name, next, StringComparison.OrdinalIgnoreCase);
                next = end < 0 ? page.Length : end;
            }
        }
        if (done < page.Length || root.Children is null)
            open.AddLeaf(Text, done, page.Length);
        return root;
    }

    public string PathTo(string label, int position = 1) =>
        (Path.Length == 0 ? "" : Path + "/") + label + (position == 1 ? "" : $"[{position}]");

    private static bool IsVoid(string name) =>
        name is "area" or "base" or "br" or "col" or "embed" or "hr" or "img" or "input" or "link" or "meta" or "source" or "wbr";

    private void AddLeaf(string name, int start, int end)
    {
        for (var part = new PagePart(this, name, name, start, end); part is not null; part = part._parent)
            part.End = end;
    }

    /// <returns>The element that is open after a start tag.</returns>
    private PagePart Open(string name, Match tag, int start)
    {
        // Minifiers omit these end tags.
        if (
            (name == Name && name is "p" or "li" or "tr" or "option")
            || (Name, name) is ("td" or "th", "td" or "th" or "tr") or ("dt" or "dd", "dt" or "dd")
        )
            return _parent!.Open(name, tag, start);
        string label = Selector.Match(tag.Value) is { Success: true } selector
            ? name + (selector.Groups[1].ValueSpan is "id" ? '#' : '.') + selector.Groups[2].Value
            : name;
        var element = new PagePart(this, name, label, start, start);
        element.AddLeaf("tag()", start, tag.Index + tag.Length);
        return IsVoid(name) || tag.ValueSpan[^2] == '/' || _depth >= MaxDepth ? this : element;
    }

    /// <returns>The element that is open after an end tag.</returns>
    private PagePart Close(string name, Match tag, int start)
    {
        PagePart? element = this;
        while (element is not null && element.Name != name)
            element = element._parent;
        (element ?? this).AddLeaf("end()", start, tag.Index + tag.Length);
        return element?._parent ?? this;
    }
}
