namespace VersionManager.Recipes.Redis.Protocol;

/// <summary>A response with its structure, unlike a <see cref="Reply"/>. The default is nil.</summary>
/// <param name="Kind">Its first byte, such as '-' for an error and '>' for a push message.</param>
/// <param name="Text">Raw text. Null for nil and for an aggregate.</param>
/// <param name="Children">Null unless it is an aggregate.</param>
internal readonly record struct Response(char Kind, string? Text, Response[]? Children)
{
    public Response[] Items => Children ?? [];

    public string? Error => Kind == '-' ? Text : null;

    public long Number => Words.Number(Text);

    /// <summary>Nil if there is no such item.</summary>
    public Response this[int index] => index < Items.Length ? Items[index] : default;

    /// <summary>The value after a name in a list of pairs, or nil.</summary>
    public Response this[string name] =>
        Items.Chunk(2).FirstOrDefault(pair => pair[0].Text == name) is [_, var value] ? value : default;
}
